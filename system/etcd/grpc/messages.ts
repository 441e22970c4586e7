// Cuts the bytes of a gRPC stream into messages. Each begins with a flag for compression, and its length.
import { Message } from "./protobuf.js";

const headBytes = 5;
const maxBytes = 16 * 2 ** 20;

/** Returns a function that takes the pieces of a stream. That throws for a compressed or a huge message. */
export function eachMessage(take: (message: Message) => void): (piece: Buffer) => void {
  let unread = Buffer.alloc(0);
  return (piece) => {
    unread = Buffer.concat([unread, piece]);
    while (unread.length >= headBytes) {
      const end = headBytes + unread.readUInt32BE(1);
      if (unread[0] !== 0 || end > maxBytes)
        throw new Error(`a message is compressed, or has more than ${maxBytes} bytes`);
      if (end > unread.length) return;
      take(new Message(unread, headBytes, end));
      unread = unread.subarray(end);
    }
  };
}
