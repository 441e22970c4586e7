// Sends datagrams to itself through a rule that drops half of them, and prints a `PacketReading` (packet-probe.ts).
// The argument is JSON with the number of `datagrams`, and the iptables `target` that drops them.
// The datagrams are sent one at a time, so that none is lost to a full buffer.
const { spawnSync } = require("node:child_process");
const socket = require("node:dgram").createSocket("udp4");
const { datagrams, target } = JSON.parse(process.argv[1]);

const run = (name, ...args) => {
  const { status, stdout, stderr, error } = spawnSync(name, args, { encoding: "utf8", timeout: 5000 });
  return { refused: status === 0 ? null : (error?.message || stderr || "exit code " + status).trim(), stdout };
};

let received = 0;
socket.on("message", () => received++);
socket.bind(0, "127.0.0.1", () => void probe());

async function probe() {
  const { port } = socket.address();
  const half = ["-m", "statistic", "--mode", "random", "--probability", "0.5"];
  const rule = run("iptables-nft", "-A", "INPUT", "-p", "udp", "--dport", String(port), ...half, "-j", ...target);

  let sent = 0;
  for (; sent < datagrams; sent++)
    await new Promise((resolve, reject) =>
      socket.send("x", port, "127.0.0.1", (error) => (error ? reject(error) : setImmediate(resolve))),
    );

  // The last datagrams get a moment to arrive. Then the rule's line in the listing begins with its count of packets.
  await new Promise((resolve) => setTimeout(resolve, 200));
  const listed = run("iptables-nft", "-nvxL", "INPUT").stdout || "";
  const dropped = Number(new RegExp(String.raw`^\s*(\d+)\s+\d+\s+${target[0]}`, "m").exec(listed)?.[1] ?? 0);
  console.log(JSON.stringify({ ruleRefused: rule.refused, sent, received, dropped }));
  socket.close();
}
