// library.mjs as a client command. It keeps no session itself: each request brings the token of its session.
import { createInterface } from "node:readline";
import { open } from "./library.mjs";

let address = null;
let timeoutMs = 0;
let connection = null;

async function answerTo({ f, key, input, session_token, node, nodes, ports, timeout_ms }) {
  if (f === "describe") return { ok: { functions: ["get", "put"] } };
  if (f === "open") {
    address = { host: nodes[node], port: ports[node] };
    timeoutMs = timeout_ms;
  }

  try {
    if (connection?.isOpen() !== true) connection = await open(address, timeoutMs);
  } catch (error) {
    return { fail: error.message };
  }
  if (f === "open") return { ok: null };

  try {
    const { output, token } = await connection.ask({ f, key, input, token: session_token });
    return { ok: output, session_token: token };
  } catch ({ message }) {
    return message.startsWith("refused") ? { fail: message } : { info: message };
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  console.log(JSON.stringify({ id: request.id, ...(await answerTo(request)) }));
}
process.exit();
