// Sends its name to each host once over TCP and once over UDP, as soon as it starts.
//   caller.mjs NAME PORT HOST...
import { createSocket } from "node:dgram";
import { connect } from "node:net";

const [name, port, ...hosts] = process.argv.slice(2);

const overTcp = (host) =>
  new Promise((resolve) => {
    const socket = connect({ host, port: Number(port), timeout: 5_000 }).end(`${name}\n`);
    socket.resume().on("timeout", () => socket.destroy(new Error("timeout")));
    socket.on("error", (error) => resolve(error.message)).on("close", () => resolve("sent"));
  });

const overUdp = (host) =>
  new Promise((resolve) => {
    const socket = createSocket(host.includes(":") ? "udp6" : "udp4");
    socket.send(`${name}\n`, Number(port), host, (error) => socket.close(() => resolve(error?.message ?? "sent")));
  });

const call = async (host) => console.log(`${name} to ${host}: TCP ${await overTcp(host)}, UDP ${await overUdp(host)}`);
await Promise.all(hosts.map(call));
