//! The login of the example's server. Replace it with the exchange of your provider.

use std::time::{Duration, SystemTime};

use serde::Deserialize;

use crate::client::{Client, Error};

#[derive(Clone)]
pub struct Token {
    pub value: String,
    pub expires_at: SystemTime,
}

#[derive(Deserialize)]
struct Grant {
    access_token: String,
    /// In seconds. OAuth makes it optional.
    expires_in: Option<u32>,
}

impl Client {
    pub async fn log_in(&self) -> Result<Token, Error> {
        let request =
            self.http.post(self.url("token")).basic_auth(&self.config.client_id, Some(&self.config.secret));
        let grant: Grant = request.send().await?.error_for_status()?.json().await?;
        let lifetime = Duration::from_secs(grant.expires_in.unwrap_or(3_600).into());
        Ok(Token { value: grant.access_token, expires_at: SystemTime::now() + lifetime })
    }
}
