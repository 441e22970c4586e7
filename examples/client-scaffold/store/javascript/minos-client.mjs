// A client of a store, for Minos (docs/own-system.md). Fill in the three TODOs.
import { decode, fillIn, serve } from "./minos.mjs";

async function connect(_server) {
  // TODO: Return a new connection to server.host, at the port inside the container.
  // Set server.timeoutMs as the time-out, and turn off retries and redirects.
  // If an operation takes several requests, turn off reconnects too. `minos check-system` tests both.
  fillIn("connect()");
}

async function get(_db, _key) {
  // TODO: Return the text that is stored under key, even if it is empty. Return null only if the key is absent.
  fillIn("get()");
}

async function put(_db, _key, _text) {
  // TODO: Store text under key. Any error is safe, and leaves the outcome open.
  // Throw the `Refused` of minos.mjs only if the write certainly did not happen.
  fillIn("put()");
}

await serve({
  connect,
  functions: {
    get: async (db, key) => decode(await get(db, key)),
    put: async (db, key, value) => {
      await put(db, key, JSON.stringify(value));
    },
    // You can add more functions here, such as cas, setup or status. docs/clients.md describes them.
  },
  // Set this if your library chooses a node by itself, and connect to server.hosts.
  routes: false,
  // The variables of the environment that `--set NAME=VALUE` may set, such as "READS".
  settings: [],
});
