// A system whose client answers at once, from the runner's own memory. A run against it measures
// Minos alone. Its one node does nothing. It imports nothing of Minos, so every build can run it.
const values = new Map();

function answerTo({ function: name, key, input }) {
  const observed = values.get(key) ?? null;
  if (name === "get") return observed;
  if (name === "cas" && observed !== input.expected)
    return { status: observed === null ? "not-found" : "mismatch", observed };
  values.set(key, name === "put" ? input : input.new);
  return name === "put" ? null : { status: "ok", observed };
}

export default {
  name: "instant",
  version: "1",
  buildHash: null,
  initialValue: null,
  functions: ["get", "put", "cas"],
  peerAddressing: "per-observer",
  ports: { client: 7000, peer: 7001, admin: 7002 },
  stopSignal: "SIGTERM",
  timing: { electionTimeoutMs: 100, bootTimeoutMs: 10_000 },
  defaults: { nodes: 1, nemesis: "none", concurrency: 50, keys: 256 },
  crashPatterns: [],
  filesToCollect: [],
  wipedNodeMayRejoin: false,
  electsLeaders: false,
  refuses: () => null,
  launch: () => ({ program: { kind: "executable", path: "sleep" }, args: ["86400"], environment: {}, files: [] }),
  status: async (_admin, _signal, { node, nodes }) => ({ node, ready: true, groups: [{ group: 0, members: nodes }] }),
  groupOfKey: () => 0,
  connect: async () => ({
    async invoke(invocation, hooks) {
      hooks.called();
      const output = answerTo(invocation);
      // A real answer comes in a later turn of the event loop.
      await new Promise(setImmediate);
      hooks.returned();
      return { outcome: "ok", output };
    },
    close() {},
  }),
};
