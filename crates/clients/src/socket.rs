//! The WebSocket to `shardscope-live`.

use futures::channel::mpsc::{UnboundedReceiver, unbounded};
use wasm_bindgen::prelude::*;
use web_sys::{MessageEvent, WebSocket};

use crate::{FromWorker, ToWorker};

/// A WebSocket that closes when it is dropped.
pub(crate) struct Socket {
    socket: WebSocket,
    /// Incoming messages. The stream ends when the connection does, or when a message cannot be decoded.
    pub(crate) received: UnboundedReceiver<ToWorker>,
    // The browser calls these closures as long as the socket exists.
    _on_message: Closure<dyn FnMut(MessageEvent)>,
    _on_close: Closure<dyn FnMut()>,
}

impl Socket {
    /// Starts to connect to `address`.
    pub(crate) fn connect(address: &str) -> Result<Self, JsValue> {
        let socket = WebSocket::new(address)?;
        let (sender, received) = unbounded();
        let closed = sender.clone();
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            let text = event.data().as_string().unwrap_or_default();
            match serde_json::from_str(&text) {
                // Fails if the receiver has been dropped.
                Ok(message) => drop(sender.unbounded_send(message)),
                Err(_) => sender.close_channel(),
            }
        });
        let on_close = Closure::<dyn FnMut()>::new(move || closed.close_channel());
        socket.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        socket.set_onclose(Some(on_close.as_ref().unchecked_ref()));
        Ok(Self { socket, received, _on_message: on_message, _on_close: on_close })
    }

    pub(crate) fn send(&self, message: &FromWorker) -> Result<(), JsValue> {
        let text = serde_json::to_string(message).expect("these types have a JSON form");
        self.socket.send_with_str(&text)
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.socket.set_onmessage(None);
        self.socket.set_onclose(None);
        // Fails if the socket is already closed.
        drop(self.socket.close());
    }
}
