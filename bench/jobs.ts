// What it costs to run real runs of 30 s as a job: npm run bench:jobs [-- --write]
// The job is the worst case: each run is a shard with a container of its own.
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { loadavg } from "node:os";
import { join } from "node:path";
import { scratchFolder } from "../cluster/index.js";
import { buildMinosImage } from "../docker/index.js";
import { packageInfo } from "../cluster/index.js";
import { machine, writePart } from "./results.js";

const runs = 3;
const image = `minos.local/bench:${process.pid}`;
const folder = scratchFolder("jobs");
const [file, store] = [join(folder, "campaign.yaml"), join(folder, "shared")];
writeFileSync(file, `plan: { on: local, time_limit_ms: 30s, nemesis: gentle }\nmatrix: { seeds: 1..${runs} }\n`);
mkdirSync(store);
chmodSync(store, 0o777);

/** Throws unless the command ends with 0, so that only valid runs count. */
function secondsOf(program: string, words: readonly string[]): number {
  const began = performance.now();
  execFileSync(program, words, { stdio: ["ignore", 2, 2], timeout: 900_000 });
  return (performance.now() - began) / 1000;
}

const confined = ["--rm", "--cpus=2", "--memory=4g", "--cap-drop=ALL", `-v=${store}:/store`, `-v=${file}:/c.yaml:ro`];
const inContainer = (words: string): number => secondsOf("docker", ["run", ...confined, image, ...words.split(" ")]);

await buildMinosImage(packageInfo().root, image);
try {
  const loadBefore = loadavg()[0] ?? 0;
  const main = join(packageInfo().root, "dist/cli/main.js");
  const host = secondsOf(process.execPath, [main, "campaign", file, "--parallel=1", `--results=${folder}/alone`]);
  let workers = 0;
  for (let shard = 1; shard <= runs; shard++)
    workers += inContainer(`campaign /c.yaml --job bench --shard ${shard}/${runs} --results /store --parallel 1`);
  const merge = inContainer("merge /store/campaigns/campaign/bench --wait 1m --repeat-starved");
  const text = `## Running as a job

Command: \`npm run bench:jobs\`; one measurement. Machine: ${machine()}; its load was ${loadBefore.toFixed(1)} before and ${loadavg()[0]?.toFixed(1)} after.
${runs} runs of 30 s on local processes, one at a time. In the job, \`docker run\` starts a container for each run. That leaves out the time that an engine needs to place a worker, and a store on the network.

| | seconds |
| --- | --: |
| \`minos campaign\` on the host | ${host.toFixed(1)} |
| ${runs} workers, one after another | ${workers.toFixed(1)} |
| the merge | ${merge.toFixed(1)} |
| the job costs | ${(((workers + merge) / host - 1) * 100).toFixed(1)} % |
`;
  console.log(text);
  if (process.argv.includes("--write")) await writePart("jobs", text);
} finally {
  // The files belong to the user of the image.
  secondsOf("docker", ["run", ...confined, "--entrypoint=sh", image, "-c", "rm -rf /store/*"]);
  secondsOf("docker", ["rmi", image]);
}
