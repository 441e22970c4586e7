// A client of an application with effects, for Minos (docs/applications.md). Fill in the two TODOs.
//
// Name your provider's mock in x-minos.outside, or call MINOS_SERVICE_URL. If its effects are rows or messages instead, add
// a function `effects` below, which returns the ids of a key that have had their effect.
import { fillIn, serve } from "./minos.mjs";

// TODO: State what the application promises: "exactly-once", "at-least-once" or "at-most-once".
// Set `resubmit` if it recognises an id that it already has, and `ordered` if the effects of a key keep their order.
const options = { promise: "exactly-once", resubmit: false, ordered: false };

async function submit(_server, _key, _id) {
  // TODO: Hand the number `id` to the application at server.host, within server.timeoutMs, and without retries.
  // Return once it is accepted. Throw the `Refused` of minos.mjs only if it certainly was not.
  fillIn("submit()");
}

await serve({
  connect: (server) => server,
  functions: { submit },
  workload: { name: "effects", options },
});
