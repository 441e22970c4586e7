// The relay of ../named-peers.ts. For each route, it listens at `from` and passes connections on to `to`. If the target
// refuses, it keeps dialling for `redialMs`.
const { connect, createServer } = require("node:net");
const { pipeline } = require("node:stream");

for (const { from, to, redialMs } of JSON.parse(process.argv[1]))
  createServer({ noDelay: true }, (caller) => {
    const giveUpMs = performance.now() + redialMs;
    const refused = () => (performance.now() < giveUpMs ? setTimeout(dial, 20) : caller.destroy());
    function dial() {
      const callee = connect({ ...to, noDelay: true }).on("error", refused);
      callee.on("connect", () => pipeline(caller, callee.off("error", refused), caller, () => {}));
    }
    caller.on("error", () => {});
    dial();
  }).listen(from);
