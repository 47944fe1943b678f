//! The web page of the simulated shop. Like a real one, it has another origin than the bus.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, OnceLock};

use http::StatusCode;
use http::header::{CONTENT_TYPE, HeaderValue};
use trunkline_http::BoxFuture;
use trunkline_http::server::{Handler, Limits, Request, Response, Server, Settings, problem};

/// The running web server.
pub struct Shop {
    server: Server,
    page: Arc<Page>,
}

/// The page, as soon as the address of the gateway is known.
#[derive(Default)]
struct Page(OnceLock<String>);

impl Shop {
    /// Starts the server on a free port.
    pub async fn start() -> io::Result<Self> {
        let listen = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let settings = Settings { listen, tls: None, trusted_proxies: Vec::new(), limits: Limits::default() };
        let page = Arc::<Page>::default();
        Ok(Self { server: Server::start(settings, Arc::clone(&page) as _).await?, page })
    }

    pub fn origin(&self) -> String {
        format!("http://{}", self.server.address())
    }

    /// Serves the page with the chat of this gateway from now on.
    pub fn open(&self, gateway: SocketAddr) {
        self.page.0.get_or_init(|| include_str!("shop.html").replace("GATEWAY", &gateway.to_string()));
    }
}

impl Handler for Page {
    fn handle(self: Arc<Self>, request: Request) -> BoxFuture<'static, Response> {
        let page = self.0.get().filter(|_| request.head.uri.path() == "/").map(|page| {
            let mut response = Response::new(page.clone().into());
            response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
            response
        });
        Box::pin(std::future::ready(page.unwrap_or_else(|| problem(StatusCode::NOT_FOUND))))
    }
}
