// Listens at ports that only root may take, and forwards each connection to another port of the same address.
// Each line of the input is `HOST PORT TARGET_PORT`. The answer is a line with `ok`, or with the code of the error.
// The script ends with its input, so no port stays taken after Minos has died.
const { connect, createServer } = require("node:net");
const { createInterface } = require("node:readline");

const options = { noDelay: true, allowHalfOpen: true };

/** Passes on the bytes, the end and the reset of one direction. */
function pass(from, to) {
  from.pipe(to);
  from.on("error", () => (to.connecting || to.destroyed ? to.destroy() : to.resetAndDestroy()));
}

function listen(host, port, targetPort) {
  const server = createServer(options, (client) => {
    const target = connect({ ...options, host, port: targetPort });
    pass(client, target);
    pass(target, client);
  });
  return new Promise((resolve) => {
    server.on("error", (error) => resolve(error.code));
    server.listen(port, host, () => resolve("ok"));
  });
}

async function serve() {
  for await (const line of createInterface({ input: process.stdin })) {
    const [host, port, targetPort] = line.split(" ");
    console.log(await listen(host, Number(port), Number(targetPort)));
  }
  process.exit();
}

void serve();
