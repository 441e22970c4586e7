// Describes server.mjs to Minos. The system has one node, and no functions beside those of its model.
import { join } from "node:path";
import { withObjectModels } from "minos-suite";
import { serverOf } from "../json-lines-client.mjs";
import { table } from "./model.mjs";

const system = {
  name: "tables",
  version: "1.0",
  functions: Object.keys(table.operations),
  defaults: { nodes: 1, rate_per_s: 100, concurrency: 4, operation_timeout_ms: 2_000 },
  claimsDurability: true,
  ...serverOf(join(import.meta.dirname, "server.mjs")),
};

export default withObjectModels(system, [table]);
