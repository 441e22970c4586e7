// Runs workers/forking-store.mjs, which needs no Python, and so also runs with --on docker.
import { resolve } from "node:path";
import describe from "./system.mjs";

export default {
  ...describe({}),
  launch: ({ listen }) => ({
    program: { kind: "node", directory: resolve("workers"), entry: "forking-store.mjs" },
    args: [JSON.stringify([listen.client, listen.admin])],
  }),
};
