//! Numbers with units, as people type them: `1.5s`, `2 min`.

/// Why a text is no quantity, as the second half of a sentence.
pub(crate) type Cause = &'static str;

pub(crate) const TOO_LARGE: Cause = "it is too large";

/// A decimal number without a sign, and the letters after it.
pub(crate) struct Quantity<'a> {
    /// The number without its point: 15 for `1.5`.
    digits: u128,
    /// The power of ten that restores the point: 10 for `1.5`.
    divisor: u128,
    /// Empty if there is none.
    pub(crate) unit: &'a str,
}

impl<'a> Quantity<'a> {
    /// Takes the first quantity off the text. Underscores may separate its digits.
    pub(crate) fn take(text: &mut &'a str) -> Result<Self, Cause> {
        if text.contains(',') {
            return Err(
                "a comma is ambiguous; write decimals with a point, and thousands without a separator",
            );
        }
        *text = text.trim_prefix('+');
        let number = take_while(text, |letter| matches!(letter, '0'..='9' | '.' | '_')).replace('_', "");
        let (whole, decimals) = number.split_once('.').unwrap_or((&number, ""));
        let digits =
            [whole, decimals].concat().parse().map_err(|_| "a number such as `2` or `1.5` is missing")?;
        let divisor = decimals.bytes().fold(1_u128, |divisor, _| divisor.saturating_mul(10));
        let unit = take_while(text, char::is_alphabetic);
        Ok(Self { digits, divisor, unit })
    }

    pub(crate) fn is_zero(&self) -> bool {
        self.digits == 0
    }

    /// The number multiplied by `unit`, and rounded down.
    pub(crate) fn times(&self, unit: u64) -> Result<u64, Cause> {
        // The division comes last, so that the decimals count.
        let product = self.digits.checked_mul(unit.into()).ok_or(TOO_LARGE)?;
        u64::try_from(product / self.divisor).map_err(|_| TOO_LARGE)
    }
}

/// Takes the leading characters that `belongs` accepts off the text, and skips the spaces after them.
fn take_while<'a>(text: &mut &'a str, belongs: fn(char) -> bool) -> &'a str {
    let (taken, rest) = text.split_at(text.find(|letter| !belongs(letter)).unwrap_or(text.len()));
    *text = rest.trim_start();
    taken
}
