//! The types that the repository returns.

use hydracache::HydraCacheEntity;
use serde::{Deserialize, Serialize};
use sqlx::sqlite::SqliteRow;
use sqlx::{FromRow, Row};

/// An airport. The serde aliases are the column names of the CSV file.
///
/// `HydraCacheEntity` defines its tag: `airport:<icao>`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, HydraCacheEntity)]
#[hydracache(entity = "airport")]
pub(crate) struct Airport {
    #[hydracache(id)]
    pub(crate) icao: String,
    pub(crate) iata: Option<String>,
    pub(crate) name: String,
    pub(crate) city: String,
    #[serde(alias = "subd")]
    pub(crate) subdivision: String,
    pub(crate) country: String,
    #[serde(alias = "elevation")]
    pub(crate) elevation_ft: f64,
    #[serde(alias = "lat")]
    pub(crate) latitude: f64,
    #[serde(alias = "lon")]
    pub(crate) longitude: f64,
    #[serde(alias = "tz")]
    pub(crate) time_zone: String,
    /// Local identifier assigned by the United States or Canada. It may differ from the ICAO code.
    pub(crate) lid: Option<String>,
}

/// An airport in the list of a country.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct AirportName {
    pub(crate) icao: String,
    pub(crate) iata: String,
    pub(crate) name: String,
}

/// An airport near another one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Neighbour {
    pub(crate) icao: String,
    pub(crate) name: String,
    pub(crate) country: String,
    pub(crate) distance_km: f64,
}

impl FromRow<'_, SqliteRow> for Airport {
    fn from_row(row: &SqliteRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            icao: row.try_get("icao")?,
            iata: row.try_get("iata")?,
            name: row.try_get("name")?,
            city: row.try_get("city")?,
            subdivision: row.try_get("subdivision")?,
            country: row.try_get("country")?,
            elevation_ft: row.try_get("elevation_ft")?,
            latitude: row.try_get("latitude")?,
            longitude: row.try_get("longitude")?,
            time_zone: row.try_get("time_zone")?,
            lid: row.try_get("lid")?,
        })
    }
}

impl FromRow<'_, SqliteRow> for AirportName {
    fn from_row(row: &SqliteRow) -> Result<Self, sqlx::Error> {
        Ok(Self { icao: row.try_get("icao")?, iata: row.try_get("iata")?, name: row.try_get("name")? })
    }
}
