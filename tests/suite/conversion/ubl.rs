//! Converts every sample of UBL 2.1, and of a similar library, in both directions and validates both results.

use bytes::Bytes;
use trunkline::contract::{Registry, is_surely_valid};
use trunkline::message::Limits;

use super::support::{canonical, read, root_of};
use crate::corpus::{Corpus, test_each_corpus};

test_each_corpus!(every_sample_comes_back_as_it_was);
fn every_sample_comes_back_as_it_was(corpus: &Corpus) {
    let limits = Limits::default();
    let samples: Vec<_> =
        corpus.samples(".xml").into_iter().map(|(name, text)| (root_of(&read(&text)), name, text)).collect();
    // Groups the samples by document type, so that each schema is loaded only once.
    for same in samples.chunk_by(|(one, ..), (other, ..)| one == other) {
        let root = &same[0].0;
        let registry = Registry::new(corpus.schemas());
        let reference = corpus.contract(root);
        let contract = registry.resolve(&reference).unwrap_or_else(|error| panic!("{reference}: {}", error.message));
        for (_, name, text) in same {
            let body = Bytes::from(text.clone());
            let document = contract.read(&body, &limits).unwrap_or_else(|error| panic!("{name}: {error}"));
            let back = contract.write(&document, &limits).unwrap_or_else(|error| panic!("{name} back: {error}"));
            let back = String::from_utf8(back.to_vec()).unwrap();
            assert_eq!(canonical(&read(&back)), canonical(&read(text)), "{name}");
            let renamed =
                Bytes::from(text.replace("<cbc:", "<b:").replace("</cbc:", "</b:").replace("xmlns:cbc=", "xmlns:b="));
            let again =
                contract.read(&renamed, &limits).unwrap_or_else(|error| panic!("{name} with other prefixes: {error}"));
            assert!(again == document, "{name}: other prefixes, other JSON");
        }
    }
}

test_each_corpus!(most_samples_need_no_engine);
fn most_samples_need_no_engine(corpus: &Corpus) {
    let registry = Registry::new(corpus.schemas());
    let (mut vouched, mut all) = (0, 0);
    for (name, text) in corpus.samples("Invoice") {
        let tree = read(&text);
        let root = root_of(&tree);
        let contract = registry.resolve(&corpus.contract(&root)).expect("a schema");
        let plan = contract.xml_plan().expect("has a root");
        let own = is_surely_valid(&plan, &tree);
        println!("{own} {name}");
        vouched += u32::from(own);
        all += 1;
    }
    assert!(vouched * 10 >= all * 9, "only {vouched} of {all}");
}
