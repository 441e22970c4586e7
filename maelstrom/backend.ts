// The backend of programs that speak Maelstrom's protocol on standard input and output.
import { nodeNames, type Backend } from "../cluster/index.js";

export const stdio = (): Backend => ({
  name: "stdio",
  // Maelstrom counts from `n0`.
  nodeNames: (count) => nodeNames(count, 0),
  create: async (options) => (await import("./cluster/index.js")).createStdioCluster(options),
  abandonedRuns: async () => (await import("../local/index.js")).abandonedRuns(),
});
