// library.mjs as a client command. With PORT it dials that port, and with HOST it ignores the address that it is told.
import { createInterface } from "node:readline";
import { open } from "./library.mjs";

let address = null;
let connection = null;
let timeoutMs = 0;

async function perform({ f, key, input, node, nodes, ports, timeout_ms }) {
  if (f === "describe") return { functions: ["counter-add", "counter-get"], workload: "counter" };
  if (f === "open") {
    address = { host: process.env.HOST ?? nodes[node], port: Number(process.env.PORT ?? ports[node]) };
    timeoutMs = timeout_ms;
    connection = await open(address);
    return null;
  }
  connection ??= await open(address);
  const timer = setTimeout(() => connection.close(), timeoutMs);
  return connection.perform({ function: f, key, input }).finally(() => clearTimeout(timer));
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  const answer = await perform(request).then(
    (ok) => ({ ok }),
    (error) => {
      connection?.close();
      connection = null;
      return { info: String(error) };
    },
  );
  console.log(JSON.stringify({ id: request.id, ...answer }));
}
process.exit();
