// A client command for the tiny system. With FORGETS=yes it acknowledges writes that it never sends.
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";

let address = null;
let timeoutMs = 0;

async function ask({ f, key, input }) {
  if (f === "put" && process.env.FORGETS === "yes" && input % 2 === 0) return { ok: null };
  const signal = AbortSignal.timeout(timeoutMs);
  const socket = connect({ ...address, signal }).on("error", () => undefined);
  socket.on("end", () => socket.destroy(new Error("the connection ended without an answer")));
  try {
    await once(socket, "connect").catch((error) => Promise.reject(Object.assign(error, { isUnsent: true })));
    socket.write(`${JSON.stringify({ number: 1, function: f, key, input })}\n`);
    const { output = null, error, refused } = JSON.parse((await once(socket, "data"))[0]);
    return refused === undefined ? (error === undefined ? { ok: output } : { info: error }) : { fail: refused };
  } catch (error) {
    return { [error.isUnsent ? "fail" : "info"]: error.message };
  } finally {
    socket.destroy();
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line);
  let answer = { ok: null };
  if (request.f === "describe")
    answer = { ok: { functions: ["get", "put"], settings: ["FORGETS"], admin_actions: { read: {} } } };
  else if (request.f === "admin") answer = { ok: await ask({ f: "get", key: "other", input: null }) };
  else if (request.f !== "open") answer = await ask(request);
  else {
    address = { host: request.nodes[request.node], port: request.ports[request.node] };
    timeoutMs = request.timeout_ms * 0.8;
  }
  console.log(JSON.stringify({ id: request.id, ...answer }));
}
