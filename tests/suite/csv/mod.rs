//! CSV: the steps `read_csv` and `write_csv`, batches, and the commands that take CSV.

mod batches;
mod cells;
mod commands;
mod files;
mod replay;
mod round_trip;
mod route;
mod rows;
mod settings;
mod writing;
