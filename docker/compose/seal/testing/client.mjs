// The client of shop.mjs. In a container, it also tries the ways out.
import { serve } from "../../../../examples/client-scaffold/library/javascript/minos.mjs";
import { tryWaysOut } from "./ways-out.mjs";

let triedWaysOut;

async function submit(server, _key, id) {
  if (process.env.MOCK_PORT !== undefined) triedWaysOut ??= tryWaysOut("client");
  const signal = AbortSignal.timeout(server.timeoutMs);
  const response = await fetch(`http://${server.host}:8000/${id}`, { method: "POST", signal });
  await response.arrayBuffer();
}

await serve({
  connect: (server) => server,
  functions: { submit },
  workload: { name: "effects", options: { promise: "exactly-once", resubmit: false, ordered: false } },
});
