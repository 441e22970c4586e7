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
import { createLocalCluster } from "../local/index.js";
import { machine, quantile, writePart } from "./results.js";
import { withStore } from "./store-cluster.js";

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "5" }, write: { type: "boolean", default: false } },
});
interface Times {
  readonly bootMs: number[];
  readonly teardownMs: number[];
}

async function measure(create: (options: ClusterOptions) => Cluster): Promise<Times | string> {
  const times: Times = { bootMs: [], teardownMs: [] };
  try {
    await withStore(create, 6);
    for (let round = 0; round < Number(flags.rounds); round++) {
      const { bootMs, teardownMs } = await withStore(create, 6);
      times.bootMs.push(bootMs);
      times.teardownMs.push(teardownMs);
    }
    return times;
  } catch (error) {
    return messageOf(error);
  }
}

function row(on: string, measured: Times | string): string {
  if (typeof measured === "string") return `| ${on} | not measured: ${measured} | |`;
  const cell = (values: readonly number[]): string => {
    const at = (share: number): string => (quantile(values, share) / 1000).toFixed(2);
    return `${at(0.5)} (${at(0)}–${at(1)})`;
  };
  return `| ${on} | ${cell(measured.bootMs)} | ${cell(measured.teardownMs)} |`;
}

const rows = [row("local", await measure(createLocalCluster)), row("docker", await measure(createDockerCluster))];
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
