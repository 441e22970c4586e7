// Times the boot and teardown of six nodes on each cluster: `npm run bench:clusters`. A boot ends
// when every node reports ready on its admin port. Images are built before the clock starts. Prints
// Markdown, with a note if Docker is missing.
//
//   --rounds N      boots of each cluster (default 5)
//   --write         write bench/RESULTS.md
import { parseArgs } from "node:util";
import { messageOf } from "../history/index.js";
import type { Cluster, ClusterOptions } from "../cluster/index.js";
import { createDockerCluster } from "../docker/index.js";
import { createLocalCluster } from "../cluster/local/index.js";
import { machine, quantile, writePart } from "./results.js";
import { withStore } from "./store-cluster.js";

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "5" }, write: { type: "boolean", default: false } },
});
async function row(on: string, create: (options: ClusterOptions) => Cluster): Promise<string> {
  const rounds: Awaited<ReturnType<typeof withStore>>[] = [];
  try {
    await withStore(create, 6);
    while (rounds.length < Number(flags.rounds)) rounds.push(await withStore(create, 6));
  } catch (error) {
    return `| ${on} | not measured: ${messageOf(error)} | |`;
  }
  const cell = (time: "bootMs" | "teardownMs"): string => {
    const values = rounds.map((round) => round[time]);
    const at = (share: number): string => (quantile(values, share) / 1000).toFixed(2);
    return `${at(0.5)} (${at(0)}–${at(1)})`;
  };
  return `| ${on} | ${cell("bootMs")} | ${cell("teardownMs")} |`;
}

const rows = [await row("local", createLocalCluster), await row("docker", createDockerCluster)];
const text = [
  "## Boot and teardown of six nodes",
  "",
  `Command: \`npm run bench:clusters\`; median (least–greatest) of ${flags.rounds} after one that is not counted. Machine: ${machine()}.`,
  "",
  "| cluster | boot to all ready, s | teardown, s |",
  "|---|--:|--:|",
  ...rows,
].join("\n");
console.log(text);
if (flags.write) await writePart("clusters", text);
