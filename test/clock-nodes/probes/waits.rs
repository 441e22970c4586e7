use std::sync::mpsc;
use std::time::{Duration, SystemTime};

const SPAN: Duration = Duration::from_millis(900);

fn main() {
    let (_sender, receiver) = mpsc::channel::<u8>();
    println!("{}", SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs()));
    std::thread::sleep(SPAN);
    println!("sleep");
    receiver.recv_timeout(SPAN).unwrap_err();
    println!("recv_timeout");
}
