//! Execution client that refuses some requests, and passes the others to a simulated one.

use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy};
use tokio::net::{TcpListener, TcpStream};

/// Returns its address. It ends with the runtime of the test.
pub(super) async fn refusing(
    url: &str,
    message: &'static str,
    refuses: impl Fn(&Value) -> bool + Clone + Send + 'static,
) -> String {
    replying(url, json!({ "error": { "code": -32_000, "message": message } }), refuses).await
}

/// The same with any reply. With `null`, it never replies.
pub(super) async fn replying(
    url: &str,
    reply: Value,
    refuses: impl Fn(&Value) -> bool + Clone + Send + 'static,
) -> String {
    let real = url.split('/').nth(2).unwrap().to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let own = url.replace(&real, &listener.local_addr().unwrap().to_string());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(answer(stream, real.clone(), reply.clone(), refuses.clone()));
        }
    });
    own
}

async fn answer(
    mut stream: TcpStream,
    real: String,
    reply: Value,
    refuses: impl Fn(&Value) -> bool,
) -> std::io::Result<()> {
    let mut bytes = Vec::new();
    while stream.read_buf(&mut bytes).await? > 0 {
        let text = String::from_utf8_lossy(&bytes);
        let Some((head, body)) = text.split_once("\r\n\r\n") else { continue };
        let Ok(request) = serde_json::from_str(body) else { continue };
        if refuses(&request) {
            if reply.is_null() {
                return std::future::pending().await;
            }
            return stream
                .write_all(format!("HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{reply}").as_bytes())
                .await;
        }
        let mut real = TcpStream::connect(real).await?;
        real.write_all(format!("{head}\r\nconnection: close\r\n\r\n{body}").as_bytes()).await?;
        return copy(&mut real, &mut stream).await.map(drop);
    }
    Ok(())
}
