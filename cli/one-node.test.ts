// Several copies of a server that is not replicated would fail every check. So no command may start more than one unasked.
import { expect, test } from "vitest";
import { systemNamed } from "../plan/index.js";
import { smokeTestOf } from "./check-system/smoke-test.js";
import { folderWith } from "./testing/perform.js";

const moduleWith = (field: string): string => `export default {
  name: "single",
  functions: ["get", "put", "cas"],
  timing: { electionTimeoutMs: 200 },
  launch: () => ({ program: { kind: "node", directory: ".", entry: "server.mjs" }, args: [] }),
  status: async () => ({ ready: true }),
  connect: async () => ({}),
  ${field},
};`;

test.each(["defaults: { nodes: 1 }", 'refuses: (nodes) => (nodes === 1 ? null : "it has one node")'])(
  "a module with %s gets one node in a run, a hunt and check-system",
  async (field) => {
    const { cwd, minos } = folderWith({ "system.mjs": moduleWith(field), "minos.yaml": "system: ./system.mjs" });
    const dryRun = async (command: string): Promise<unknown> =>
      JSON.parse((await minos(command, "--dry-run", "--json")).out);
    const system = `${cwd}/system.mjs`;

    expect(await dryRun("run")).toMatchObject({ nodes: ["n1"] });
    expect(await dryRun("hunt")).toMatchObject({ nodes: [1] });
    expect(smokeTestOf(await systemNamed(system), { system }).file?.options.nodes).toBe(1);
  },
);
