// The client command for server.mjs in a container.
import { createInterface } from "node:readline";
import { ask } from "./ask.mjs";

let address = null;
let timeoutMs = 0;

async function answer({ f: name, key, input, ...request }) {
  if (name === "describe") return { ok: { functions: ["get", "put"] } };
  if (name === "open") {
    address = { host: request.nodes[request.node], port: request.ports[request.node] };
    timeoutMs = Math.ceil(request.timeout_ms * 0.8);
    return { ok: null };
  }

  try {
    return { ok: await ask(address, { name, key, value: input }, AbortSignal.timeout(timeoutMs)) };
  } catch (error) {
    return { [name === "get" || error.code === "ECONNREFUSED" ? "fail" : "info"]: error.message };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  console.log(JSON.stringify({ id: request.id, ...(await answer(request)) }));
}
