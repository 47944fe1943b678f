//! HTTP targets, as they behave in production.

mod answers;
mod connections;
mod errors;
mod graphql;
mod lists;
mod logins;
mod requests;
mod secrets;
mod setup;
mod soap;
mod warnings;
