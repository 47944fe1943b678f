#![no_main]

mod vendors;

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    vendors::multipart(data);
});
