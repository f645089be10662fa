//! The entities, in each of SeaORM's three formats.

pub mod bed;
pub mod label;
pub mod plant;
pub mod shed;
pub mod sowing;
pub mod tool;

pub mod prelude {
    pub use super::bed::Entity as Bed;
    pub use super::label::Entity as Label;
    pub use super::plant::Entity as Plant;
    pub use super::shed::Entity as Shed;
    pub use super::sowing::Entity as Sowing;
    pub use super::tool::Entity as Tool;
}
