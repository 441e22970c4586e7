// Reads socket counters and tries connections for docker/namespace-tools.ts, which defines the `Request` and the
// `Answer` that are exchanged as JSON lines. The script ends when its input does. Times are on the kernel's monotonic
// clock, which continues across restarts of the script.
const { execFile } = require("node:child_process");
const net = require("node:net");

const dialTimeoutMs = 2_000;
const maxAnswerBytes = 32 * 1024 * 1024;

const reply = (answer) => process.stdout.write(JSON.stringify(answer) + "\n");
const nowMs = () => Number(process.hrtime.bigint() / 1000n) / 1000;

function ss(id) {
  const startedMs = nowMs();
  execFile("ss", ["-4tineHO"], { maxBuffer: maxAnswerBytes, timeout: 5000 }, (error, output) =>
    reply(error ? { id, error: error.message } : { id, output, read: { startedMs, endedMs: nowMs() } }),
  );
}

function dial(id, host, port) {
  const socket = net.connect({ host, port });
  const timer = setTimeout(() => done({ error: "ETIMEDOUT" }), dialTimeoutMs);
  function done(answer) {
    clearTimeout(timer);
    socket.removeAllListeners();
    socket.on("error", () => {});
    socket.destroy();
    reply({ id, ...answer });
  }
  socket.once("connect", () => done({ output: "accepted" }));
  socket.once("error", (error) =>
    done(error.code === "ECONNREFUSED" ? { output: "refused" } : { error: error.code || error.message }),
  );
}

const serve = ({ id, run, host, port }) => (run === "ss" ? ss(id) : dial(id, host, port));
require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => serve(JSON.parse(line)))
  .on("close", () => process.exit());
