// Describes the mailer (server.mjs) for `--system`. `--set retry=…` chooses what it does after a failed call.
import { fileURLToPath } from "node:url";

const directory = fileURLToPath(new URL(".", import.meta.url));
const urlOf = ({ host, port }) => `http://${host}:${port}`;

function connect(address) {
  return {
    async invoke({ input, timeoutMs }, hooks) {
      hooks.called();
      try {
        await (
          await fetch(`${urlOf(address)}/${input}`, { method: "POST", signal: AbortSignal.timeout(timeoutMs) })
        ).text();
        hooks.returned();
        return { outcome: "ok", output: null };
      } catch (error) {
        return { outcome: "info", output: null, error: String(error) };
      }
    },
    close: () => undefined,
  };
}

export const settings = { retry: ["same-key", "no-key", "give-up"] };

export default ({ retry }) => ({
  name: "mailer",
  functions: ["submit"],
  timing: { electionTimeoutMs: 200, loadAfterReturnMs: 300 },
  ports: { client: 8000, peer: 8000, admin: 8000 },
  electsLeaders: false,
  defaults: { nodes: 1, workload: "effects", rate_per_s: 50, recovery_bound_ms: 2_000 },
  launch: ({ listen }) => ({
    program: { kind: "node", directory, entry: "server.mjs" },
    args: [],
    environment: { RETRY: retry, HOST: listen.client.host, PORT: String(listen.client.port) },
  }),
  status: async (admin, signal) => ({ ready: (await fetch(urlOf(admin), { method: "HEAD", signal })).ok }),
  connect: async (address) => connect(address),
});
