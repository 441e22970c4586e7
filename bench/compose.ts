// Times each example of examples/compose from the command to the first operation, and beside it
// `docker compose up --wait` of the same file: `npm run bench -- compose`. It needs what the examples'
// READMEs install. One round that is not counted builds the images.
//
//   --rounds N      rounds of each example (default 5)
//   --write         write bench/RESULTS.md
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { packageInfo } from "../common/index.js";
import { machine, quantile, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: { rounds: { type: "string", default: "5" }, write: { type: "boolean", default: false } },
});
const { root } = packageInfo();
const clients = { consul: "./client", valkey: ".venv/bin/python client.py", "app-postgres": "python client.py" };
const limitMs = 300_000;

function upMs(cwd: string): number {
  const compose = (...args: string[]) =>
    spawnSync("docker", ["compose", "--project-name", "minos-bench", ...args], {
      cwd,
      encoding: "utf8",
      timeout: limitMs,
    });
  const beganMs = Date.now();
  const { status, stderr } = compose("up", "--wait");
  const tookMs = Date.now() - beganMs;
  compose("down", "--volumes", "--timeout", "0");
  // `--wait` counts the good end of a job as a failure.
  if (status !== 0 && !stderr.includes("exited (0)")) throw new Error(stderr);
  return tookMs;
}

function firstOperationMs(cwd: string, client: string): number {
  const resultsFolder = mkdtempSync(join(tmpdir(), "minos-bench-"));
  const args = ["run", "--compose", "compose.yaml", "--client", client, "--nemesis", "none", "--time-limit", "1s"];
  const beganMs = Date.now();
  try {
    const { stderr } = spawnSync(
      process.execPath,
      [join(root, "dist/cli/main.js"), ...args, "--results", resultsFolder],
      {
        cwd,
        encoding: "utf8",
        timeout: limitMs,
      },
    );
    const read = (file: string): string =>
      readFileSync(join(/run \S+ in (\S+)/.exec(stderr)?.[1] ?? resultsFolder, file), "utf8");
    const { clock_zero_unix_ms: zeroMs } = JSON.parse(read("environment.json")) as { clock_zero_unix_ms?: number };
    if (zeroMs === undefined) throw new Error(stderr);
    const call = read("history.jsonl")
      .split("\n")
      .find((line) => line.includes('"invoke"'));
    return zeroMs + (JSON.parse(call ?? "") as { time: number }).time / 1e6 - beganMs;
  } finally {
    rmSync(resultsFolder, { recursive: true, force: true });
  }
}

const rows = Object.entries(clients).map(([name, client]) => {
  const cwd = join(root, "examples/compose", name);
  const round = () => ({ up: upMs(cwd), first: firstOperationMs(cwd, client) });
  round();
  const rounds = Array.from({ length: Number(flags.rounds) }, round);
  const cell = (values: readonly number[]): string => {
    const at = (share: number): string => (quantile(values, share) / 1000).toFixed(1);
    return `${at(0.5)} (${at(0)} to ${at(1)})`;
  };
  const columns = [
    rounds.map(({ up }) => up),
    rounds.map(({ first }) => first),
    rounds.map(({ up, first }) => first - up),
  ];
  const ratio = quantile(
    rounds.map(({ up, first }) => first / up),
    0.5,
  );
  return `| ${name} | ${columns.map(cell).join(" | ")} | ${ratio.toFixed(2)} |`;
});
const text = [
  "## From the command to the first operation, with a compose file",
  "",
  `Command: \`npm run bench -- compose\`; median (least to greatest) of ${flags.rounds} rounds after one that is not counted. Each round times both. Machine: ${machine()}.`,
  "",
  "| example | `docker compose up --wait`, s | first operation, s | difference, s | ratio |",
  "|---|--:|--:|--:|--:|",
  ...rows,
].join("\n");
console.log(text);
if (flags.write) await writePart("compose", text);
