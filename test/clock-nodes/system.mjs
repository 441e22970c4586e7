// Describes store.go to Minos. CLOCK_STORE is the path of the built program.
import { resolve } from "node:path";
import { libraryClient } from "minos-suite";

const text = ({ host, port }) => `${host}:${port}`;

async function ask(address, path, signal) {
  const answer = await fetch(`http://${text(address)}/${path}`, { signal });
  const body = await answer.text();
  if (!answer.ok) throw new Error(answer.status === 503 ? "not the leader" : "no majority");
  return body === "" ? null : JSON.parse(body);
}

const refused = { name: "not-leader", pattern: /not the leader/, outcome: "fail", evidence: "It has sent nothing." };

export const settings = {
  variant: [
    "last-write-by-counter",
    "last-write-time-of-day",
    "lease-time-of-day",
    "lease-monotonic",
    "lease-with-margin",
  ],
  drift: ["0", "0.3"],
};

export default ({ variant, drift }) => {
  const hasLease = variant.startsWith("lease");
  return {
    name: "clock-store",
    version: variant,
    functions: ["get", "put"],
    peerAddressing: "per-observer",
    ports: { client: 7001, admin: 7001, peer: 7002 },
    electsLeaders: hasLease,
    onlyLeaderServes: hasLease,
    clockTolerance: { offsetMs: Infinity, drift: Number(drift) },
    timing: { electionTimeoutMs: hasLease ? 1_000 : 300, bootTimeoutMs: 10_000, loadAfterReturnMs: 500 },
    defaults: { workload: "read-write", rate_per_s: 300, concurrency: 9, keys: 3, recovery_bound_ms: 10_000 },
    refuses: (nodes, replication) => (nodes === 3 && replication === 3 ? null : "it has three nodes"),
    launch: ({ node, nodes, listen, peers }) => ({
      program: { kind: "executable", path: resolve(process.env.CLOCK_STORE ?? "store") },
      args: [variant, `${nodes.indexOf(node) + 1}`, ...[listen.client, listen.peer, ...peers.values()].map(text)],
    }),
    async status(admin, signal, { node, nodes }) {
      const leader = nodes[(await ask(admin, "leader", signal)) - 1] ?? null;
      return {
        node,
        ready: !hasLease || leader !== null,
        groups: [{ group: 0, members: nodes, ...(hasLease ? { leader } : {}) }],
      };
    },
    connect: async (address) =>
      libraryClient({
        errors: [refused],
        open: async () => ({
          async perform({ function: name, key, input }, signal) {
            const query = new URLSearchParams({ key, value: name === "put" ? JSON.stringify(input) : "" });
            const value = await ask(address, `?${query}`, signal);
            return name === "put" ? null : value;
          },
          close: () => undefined,
        }),
      }),
  };
};
