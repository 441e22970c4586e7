// Passes connections from `outer` to `inner`, and removes the sender's address from the first message of each.
// ../election-relay.ts says why. That message, the greeting, has a version (8 bytes), the sender's id (8), the length
// of the address (4) and the address. Servers also accept an older greeting, which is only the id.
const { connect, createServer } = require("node:net");
const { pipeline } = require("node:stream");

const [outer, inner] = JSON.parse(process.argv[1]);
const offsets = { id: 8, addressLength: 16, address: 20 };

createServer({ noDelay: true }, (peer) => {
  let received = Buffer.alloc(0);
  peer
    .on("error", () => {})
    .on("data", function readGreeting(bytes) {
      received = Buffer.concat([received, bytes]);
      if (received.length < offsets.address) return;
      const endOfGreeting = offsets.address + received.readInt32BE(offsets.addressLength);
      if (received.length < endOfGreeting) return;

      peer.off("data", readGreeting);
      const server = connect({ ...inner, noDelay: true });
      const id = received.subarray(offsets.id, offsets.addressLength);
      server.write(Buffer.concat([id, received.subarray(endOfGreeting)]));
      pipeline(peer, server, peer, () => {});
    });
}).listen(outer);
