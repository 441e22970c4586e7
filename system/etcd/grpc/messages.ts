// Cuts the bytes of a gRPC stream into messages. A message begins with one byte that says whether it is compressed,
// and four bytes with its length.
import { Message } from "./protobuf.js";

const prefixBytes = 5;
const maxBytes = 16 * 2 ** 20;

/** Returns a function that takes the pieces of a stream, and that throws at a compressed or a huge message. */
export function eachMessage(onMessage: (message: Message) => void): (piece: Buffer) => void {
  let unread = Buffer.alloc(0);
  return (piece) => {
    unread = Buffer.concat([unread, piece]);
    while (unread.length >= prefixBytes) {
      const end = prefixBytes + unread.readUInt32BE(1);
      if (unread[0] !== 0 || end > maxBytes)
        throw new Error(
          `the client cannot read a message from etcd, because it is compressed or has more than ${maxBytes} bytes`,
        );
      if (end > unread.length) return;
      onMessage(new Message(unread, prefixBytes, end));
      unread = unread.subarray(end);
    }
  };
}
