// Describes your system to Minos. Run it: npx --no-install minos run
import { fileURLToPath } from "node:url";
import type { Address, ShortStatus, System } from "minos-suite";
import { ToyClient } from "./client.mjs";
import { handOver } from "./workload.mjs";

/** Asks a port that no fault touches. TODO: your system's health or status call. */
async function status({ host, port }: Address, signal: AbortSignal): Promise<ShortStatus> {
  const answer = await fetch(`http://${host}:${port}/`, { redirect: "error", signal });
  const { home } = (await answer.json()) as { home: ShortStatus["leader"] };
  // Faults that aim at a leader hit `leader`. You may add `ballot` (term or epoch), `decidedIndex`
  // and `logHash`. Minos checks each of them, so leave out what your system does not have.
  return { leader: home };
}

// docs/system-module.md lists the optional fields, by what they enable.
const system: System = {
  name: "toy",
  version: "1",
  // What its client can do. docs/workloads.md lists what each workload needs.
  functions: ["get", "put", "cas"],
  timing: { electionTimeoutMs: 500, bootTimeoutMs: 20_000 },
  crashPatterns: [/Error:/],
  filesToCollect: ["values.json"],
  launch: (context) => ({
    // TODO: your program. A JavaScript folder runs as a process or in a container. Other kinds:
    //   { kind: "executable", path: "/usr/bin/my-server" }
    //   { kind: "image", reference: "my/server:1.2", command: ["my-server"] }    only --on docker
    program: { kind: "node", directory: fileURLToPath(new URL("server", import.meta.url)), entry: "server.js" },
    // TODO: pass the node its name, listen addresses and peer addresses. It must dial exactly these
    // peers: they are the proxies that cut links.
    args: [JSON.stringify({ ...context, peers: Object.fromEntries(context.peers) })],
  }),
  status,
  connect: async (address) => new ToyClient(address),
};

export default system;

/** Workloads of your own: `--workload hand-over`, or `workload:` in a plan. */
export const workloads = [handOver];
