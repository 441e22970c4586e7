// Passes connections on, and takes the address out of each greeting.
// A greeting has a version (8 bytes), the sender's number (8), a length (4) and an address.
// Servers also accept the older greeting, which is only the number.
const { connect, createServer } = require("node:net");
const { pipeline } = require("node:stream");
const [outer, inner] = JSON.parse(process.argv[1]);
createServer({ noDelay: true }, (peer) => {
  let head = Buffer.alloc(0);
  peer
    .on("error", () => {})
    .on("data", function greet(bytes) {
      head = Buffer.concat([head, bytes]);
      const end = head.length < 20 ? Infinity : 20 + head.readInt32BE(16);
      if (head.length < end) return;
      peer.off("data", greet);
      const server = connect({ ...inner, noDelay: true });
      server.write(Buffer.concat([head.subarray(8, 16), head.subarray(end)]));
      pipeline(peer, server, peer, () => {});
    });
}).listen(outer);
