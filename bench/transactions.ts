// Compares the checker of transactions with Elle, and prints Markdown:
// `npm run bench -- transactions`. It needs GNU time. bench/RESULTS.md says how to get Elle.
//
//   --elle COMMAND   gets a file; prints {"valid": true, "cpuSeconds": 5.1} on a line for each check
//   --repeat N       processes for each figure; the median counts (default 3)
//   --files DIR      keeps the histories there, and uses those that exist
//   --write          replace this part of bench/RESULTS.md
import { mkdirSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { IsolationLevel } from "../checker/index.js";
import { defaultShape, writeTransactions } from "./transaction-histories.js";
import { progress, table, times } from "./checker-text.js";
import { check, costOf, generated, megabytes, seconds, type Subject } from "./commands/measure.js";
import { machine, quantile, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: {
    elle: { type: "string" },
    repeat: { type: "string", default: "3" },
    files: { type: "string" },
    write: { type: "boolean", default: false },
  },
});
const folder = flags.files ?? mkdtempSync(join(tmpdir(), "minos-bench-"));

/** Calls the built library several times, and prints the same lines as the command for Elle. */
const libraryCalls = `
import { checkTransactions } from "minos-suite/checker";
import { readTransactions } from "minos-suite/checker";
const [file, level, calls] = process.argv.slice(1);
for (let call = 0; call < calls; call++) {
  const before = process.cpuUsage();
  const { valid } = await checkTransactions(readTransactions(file).history, { level, onlyLevel: true });
  const { user, system } = process.cpuUsage(before);
  console.log(JSON.stringify({ valid, cpuSeconds: (user + system) / 1e6 }));
}`;

function wholeProcess(subject: Subject) {
  const runs = Array.from({ length: Number(flags.repeat) }, () => costOf(subject));
  return {
    cpuSeconds: quantile(
      runs.map((run) => run.cpuSeconds),
      0.5,
    ),
    peakMb: Math.max(...runs.map((run) => run.peakMb)),
  };
}

function repeatedCalls(command: readonly string[]) {
  const { stdout, peakMb } = costOf({ command, expected: /./ });
  const calls = (stdout.match(/^\{".*/gm) ?? []).map(
    (line) => JSON.parse(line) as { readonly valid: unknown; readonly cpuSeconds: number },
  );
  if (calls.length < 2 || calls.some(({ valid }) => valid !== true))
    throw new Error(`expected several valid checks, found ${stdout}`);
  const [first = NaN, ...later] = calls.map(({ cpuSeconds }) => cpuSeconds);
  return { first, warm: Math.min(...later), peakMb };
}

const ourColumns = ["command", "peak memory", "first call", "warm call"];

function ours(file: string, level: IsolationLevel) {
  progress(`${file}: ${level}`);
  const { cpuSeconds, peakMb } = wholeProcess(check(file, "--consistency", level));
  const calls = statSync(file).size > 1e8 ? "3" : "6";
  const { first, warm } = repeatedCalls([
    process.execPath,
    "--input-type=module",
    "-e",
    libraryCalls,
    file,
    level,
    calls,
  ]);
  return { cpuSeconds, first, warm, cells: [seconds(cpuSeconds), megabytes(peakMb), seconds(first), seconds(warm)] };
}

function lists(): readonly string[] {
  let elle = "Elle did not run: `--elle` gives its command.";
  const rows = [10_000, 100_000, 1_000_000].map((count) => {
    const file = generated(join(folder, `list-append-${count}.edn`), (path) =>
      writeTransactions("list-append", count, path),
    );
    const own = ours(file, "strict-serializable");
    if (count === 100_000 && flags.elle !== undefined) {
      const { first, warm, peakMb } = repeatedCalls(["sh", "-c", `${flags.elle} "$0"`, file]);
      elle =
        `Elle checks the 100,000 transactions in ${seconds(first)} at first and ${seconds(warm)} warm, without reading, and its process takes ${megabytes(peakMb)}. ` +
        `Warm Elle takes ${times(warm / own.cpuSeconds)} the time of the command, ${times(warm / own.first)} that of the first call, and ${times(warm / own.warm)} that of a warm call.`;
    }
    return [
      count.toLocaleString("en"),
      megabytes(statSync(file).size / 1e6),
      ...own.cells,
      `${((own.warm / count) * 1e6).toFixed(1)} µs`,
    ];
  });
  return [
    "### Lists at strict serializability, from EDN",
    "",
    ...table(["transactions", "file", ...ourColumns, "warm, per transaction"], rows),
    elle,
    "",
  ];
}

try {
  mkdirSync(folder, { recursive: true });
  const { clients, keys, writesPerKey, maxSteps } = defaultShape;
  const tables = lists();
  const text = [
    "## Transactions",
    "",
    `Command: \`npm run bench -- transactions --elle COMMAND\`. Machine: ${machine()}, load average ${(loadavg()[1] ?? 0).toFixed(1)}.`,
    "",
    `- The histories are valid: ${clients} clients, 1 to ${maxSteps} steps, half of them reads, ${keys} keys at a time, ${writesPerKey} writes to each key.`,
    "- Times are processor seconds of all threads. Those of Minos include reading the file and verifying the order.",
    `- The command is the whole process of \`minos check FILE --consistency LEVEL\`, as the median of ${flags.repeat}. \`NODE_EXTRA_CA_CERTS\` is unset.`,
    "- A call is `readTransactions` and `checkTransactions`. Warm means the fastest of the later calls in one process, for Elle too.",
    "",
    ...tables,
  ].join("\n");
  console.log(text);
  if (flags.write) await writePart("transactions", text);
} finally {
  if (flags.files === undefined) rmSync(folder, { recursive: true });
}
