//! Commands need only the secrets that they use.

use crate::broker::variable;

use super::Folder;

/// Settings with a secret in every kind of place.
const VENDORS: &str = r"
broker:
  url: amqp://bus:${env:NO_PASSWORD}@127.0.0.1:${env:NO_PORT}/%2f
  management: ${env:NO_MANAGEMENT}
  signing_keys: ['${file:none}']
threads: ${env:NO_THREADS}
store: { redis: '${env:NO_REDIS}' }
ops: { listen: '0.0.0.0:9640', allow_remote: '${env:NO_REMOTE}' }
log: { format: '${env:NO_FORMAT}', level: '${env:NO_LEVEL}' }
http:
  listeners:
    main:
      listen: 127.0.0.1:${env:NO_PORT}
      url: ${env:NO_URL}
      origins: ['${env:NO_ORIGIN}']
      tls: { certificate: none.pem, key: none.key }
  callers:
    shop: { api_keys: ['${env:NO_DIGEST}'], rate: { messages: '${env:NO_RATE}', per: 1s } }
    svix: { signature: { scheme: svix, secrets: ['${env:NO_KEY}'] } }
    mail: { signature: { scheme: sendgrid, secrets: ['${env:NO_KEY}'] } }
    chat: { signature: { header: X-S, form: '{hex}', algorithm: ed25519, secrets: ['${env:NO_KEY}'] } }
    plant: { from: ['${env:NO_NETWORK}'] }
    staff: { jwt: { issuer: '${env:NO_URL}', audience: '${env:NO_ID}', algorithms: [RS256], proxy: '${env:NO_URL}' } }
    guest: { introspection: { url: '${env:NO_URL}', client_id: a, client_secret: '${file:none}', audience: a } }
  targets:
    bot: { url: 'https://bot.example/bot${env:NO_TOKEN}', headers: { X-Key: '${file:none}' } }
    hook: { url: '${env:NO_URL}', sign: { scheme: standard-webhooks, secrets: ['${env:NO_KEY}'] } }
    erp: { url: 'https://erp.example', soap: { headers: ['${file:none}'] }, basic: { user: a, password: '${file:none}' } }
    crm:
      url: https://crm.example
      oauth: { token_url: 'https://crm.example', grant: jwt_bearer, client_id: a, subject: b, key: '${file:none}' }
";

#[test]
fn commands_without_connections_need_no_secrets() {
    let folder = Folder::new(VENDORS);
    for line in ["check --deny-warnings", "test", "trace a trunkline.yaml", "explain", "graph", "openapi", "asyncapi"] {
        let out = folder.command(line).run();
        assert_eq!(out.code, 0, "{line}: {out:?}");
        assert!(!out.stdout.contains("localhost"), "{line} shows a stand-in: {out:?}");
    }
    let note = folder.command("check").run().stderr;
    assert!(note.starts_with("note: not checked, because their secrets are absent: broker.url, "), "{note}");
}

#[test]
fn commands_with_connections_need_their_secrets() {
    let folder = Folder::new(VENDORS);
    for line in ["check --require-secrets", "run --embedded", "doctor", "dlq list a", "send a trunkline.yaml"] {
        let out = folder.command(line).run();
        assert_eq!(out.code, 2, "{line}: {out:?}");
        assert!(out.stderr.contains("`NO_PASSWORD` is not set"), "{line}: {out:?}");
        assert_eq!(out.stderr.contains("`NO_TOKEN` is not set"), line != "dlq list a", "{line}: {out:?}");
    }
}

#[test]
fn dlq_needs_only_the_secrets_of_the_broker() {
    let folder = Folder::new(VENDORS);
    let dlq = || {
        folder.command("dlq list a").env("TRUNKLINE__BROKER__URL", &variable("TRUNKLINE_TEST_AMQP_URL")).run().stderr
    };
    assert!(dlq().contains("the secret file `none` cannot be read"), "{}", dlq());
    folder.write("trunkline.yaml", &VENDORS.replace("  signing_keys: ['${file:none}']\n", ""));
    assert!(dlq().contains("there is no queue `a.dlq`"), "{}", dlq());
}

#[test]
fn mistakes_next_to_an_absent_secret_are_reported() {
    for (settings, expected) in [
        ("store: { redis: '${env:NO_A}${vault:x}' }", "is not a reference to a secret"),
        ("store: { redis: '${env:NO_A}${env:B' }", "is not closed"),
        ("store: { redis: '${env:NO_A:-default}' }", "is not set"),
        ("store: { redis: '${env:NO_A}', path: a }", "either a file or Redis"),
        ("limits: { depth: '${env:NO_A}' }", "`NO_A` is not set"),
        ("broker: { url: '${env:NO_A}', signing_keys: ['${env:PRESENT}'] }", "can be guessed"),
        ("http: { targets: { a: { bearr: '${env:NO_A}' } } }", "unknown key `bearr`"),
        ("http: { targets: { a: { url: nowhere, bearer: '${env:NO_A}' } } }", "is not a URL"),
        ("http: { targets: { a: { url: '${env:NO_A}', bearer: a, basic: {} } } }", "exclude each other"),
        ("http: { callers: { a: { api_keys: '${env:NO_A}' } } }", "is not a list"),
        ("http: { callers: { a: { api_keys: ['${env:NO_A}', '${env:PRESENT}'] } } }", "64 hexadecimal digits"),
        ("http: { callers: { a: { signature: { scheme: strpe, secrets: ['${env:NO_A}'] } } } }", "strpe"),
    ] {
        let found = Folder::new(settings).findings(&[("PRESENT", "short")]);
        assert!(matches!(found.as_slice(), [one] if one.contains(expected)), "{settings}: {found:?}");
    }
}
