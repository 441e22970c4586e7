// The client of web-server.mjs (docs/clients.md).
import { get } from "node:http";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";

const headers = { authorization: process.env.WEB_LOGIN };
let server;

async function answer({ f, key, input, node, nodes, ports, timeout_ms: timeoutMs }) {
  if (f === "describe") return { functions: ["get", "put"] };
  if (f === "open") {
    // This is careless on purpose, because Minos must mask it.
    console.error(`the client was given ${headers.authorization}`);
    server = { host: nodes[node], port: ports[node], timeoutMs };
    return null;
  }

  const path = ["", f, key, JSON.stringify(input)].map(encodeURIComponent).join("/");
  const options = { ...server, path, headers, signal: AbortSignal.timeout(server.timeoutMs) };
  return json(await new Promise((resolve, reject) => get(options, resolve).on("error", reject)));
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  const outcome = await answer(request).then(
    (ok) => ({ ok }),
    (error) => ({ info: `${error.message} with ${headers.authorization}` }),
  );
  console.log(JSON.stringify({ id: request.id, ...outcome }));
}
