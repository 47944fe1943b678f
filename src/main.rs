//! The `trunkline` program.

use std::process::ExitCode;

use mimalloc::MiMalloc;

/// One thread receives a message, another one processes it, and a third one writes it. With the allocator of the C
/// library, they wait for each other, which costs an eighth of the total time.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

fn main() -> ExitCode {
    trunkline::cli::main()
}
