#![no_main]

mod tables;

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    tables::csv(data);
});
