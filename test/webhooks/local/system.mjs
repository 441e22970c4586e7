// Describes server.mjs for `--system`. `--set flaw=…` plants its flaw.
import { fileURLToPath } from "node:url";

const directory = fileURLToPath(new URL(".", import.meta.url));
const urlOf = ({ host, port }) => `http://${host}:${port}`;
const paths = {
  submit: (id) => `pay/${id}`,
  effects: () => "ledger",
  webhook: ({ answer }) => `webhook/${answer.id}`,
};

const connect = async (address) => ({
  async invoke({ function: name, input, timeoutMs }, hooks) {
    hooks.called();
    try {
      const signal = AbortSignal.timeout(timeoutMs);
      const response = await fetch(`${urlOf(address)}/${paths[name](input)}`, { method: "POST", signal });
      const output = await response.json();
      return response.ok ? { outcome: "ok", output } : { outcome: "fail", error: String(response.status) };
    } catch (error) {
      return { outcome: "info", error: String(error) };
    }
  },
  close: () => undefined,
});

export const settings = { flaw: ["none", "no-dedup"] };

export default ({ flaw }) => ({
  name: "till",
  functions: Object.keys(paths),
  timing: { electionTimeoutMs: 200, loadAfterReturnMs: 300 },
  ports: { client: 8000, peer: 8000, admin: 8000 },
  electsLeaders: false,
  defaults: { nodes: 1, workload: "effects", rate_per_s: 30, recovery_bound_ms: 10_000 },
  launch: ({ listen }) => ({
    program: { kind: "node", directory, entry: "server.mjs" },
    args: [],
    environment: { FLAW: flaw, HOST: listen.client.host, PORT: String(listen.client.port) },
  }),
  status: async (admin, signal) => ({ ready: (await fetch(urlOf(admin), { method: "HEAD", signal })).ok }),
  connect,
});
