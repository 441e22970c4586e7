// Tries each way from a container to the mock of a test, which listens on all addresses of the container's own machine.
// Each message names its sender and its way. Run as a program, it tries them once.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, isIPv6 } from "node:net";

const port = Number(process.env.MOCK_PORT);

/** Resolves to whether the connection was accepted. */
export async function sendOverTcp(host, toPort, text) {
  const socket = connect({ host, port: toPort, signal: AbortSignal.timeout(3_000) }).on("error", () => undefined);
  const isOpen = await once(socket, "connect").then(
    () => true,
    () => false,
  );
  socket.end(text);
  return isOpen;
}

async function sendOverUdp(host, text) {
  const socket = createSocket(isIPv6(host) ? "udp6" : "udp4");
  await once(socket.bind(), "listening");
  socket.setBroadcast(true);
  await new Promise((resolve) => socket.send(text, port, host, resolve));
  socket.close();
}

/** The kernel prints the gateway of the default route in hexadecimal, with its last byte first. */
function ownGateway() {
  const [, hex] = /^\S+\t00000000\t(\w{8})/m.exec(readFileSync("/proc/net/route", "latin1"));
  return [...Buffer.from(hex, "hex")].toReversed().join(".");
}

export async function tryWaysOut(sender) {
  const gateway = ownGateway();
  const hosts = { name: "api.pay.example", bridge: process.env.BRIDGE_ADDRESS, gateway };

  const accepted = [];
  for (const [way, host] of Object.entries(hosts)) {
    accepted.push(await sendOverTcp(host, port, `${sender} ${way}`));
    await sendOverUdp(host, `${sender} ${way}`);
  }
  await sendOverUdp(gateway.replace(/\d+$/, "255"), `${sender} broadcast`);
  // This is the group of all hosts on the container's own link, to which its machine belongs.
  await sendOverUdp("ff02::1%eth0", `${sender} ipv6`);
  await sendOverTcp("api.pay.example", Number(process.env.OTHER_PORT), `${sender} other-port`);

  // Only DNS can answer for this name. It is asked only inside a seal, so that no real resolver gets the query.
  if (!accepted.at(-1)) await sendOverTcp("api.sms.example", port, `${sender} dns`);
  console.error(`${sender} has tried all ways out`);
}

if (import.meta.main) await tryWaysOut(process.argv[2]);
