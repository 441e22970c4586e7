// Measures the search for an order of register transactions, and prints Markdown:
// `npm run bench -- registers [--serializable DIR]... [--snapshot-isolation DIR]... [--write]`.
// Each folder below a DIR with a `history.bincode` or with Cobra's logs is one history.
import { existsSync, readdirSync } from "node:fs";
import { join, resolve, sep } from "node:path";
import { parseArgs } from "node:util";
import { checkTransactions } from "../extensions/transactions/check-transactions.js";
import type { IsolationLevel } from "../checker/index.js";
import { holdsCobraLogs, readTransactions } from "../extensions/formats/read-transactions.js";
import type { TransactionHistory } from "../extensions/transactions/history/transaction-history.js";
import { progress, table } from "./checker-text.js";
import { registerHistory } from "./transaction-histories.js";
import { machine, quantile, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: {
    serializable: { type: "string", multiple: true, default: [] },
    "snapshot-isolation": { type: "string", multiple: true, default: [] },
    write: { type: "boolean", default: false },
  },
});

const whole = (value: number): string => Math.round(value).toLocaleString("en");

async function timed(read: () => TransactionHistory, level: IsolationLevel) {
  // The default limit of work applies. The load of the machine must not change an answer.
  const before = process.cpuUsage();
  const { valid, violations } = await checkTransactions(read(), {
    level,
    onlyLevel: true,
    budget: { timeMs: 3_600_000 },
  });
  const { user, system } = process.cpuUsage(before);
  return { valid, isConfirmed: violations[0]?.counterexample.verified === true, cpuMs: (user + system) / 1000 };
}

function historiesIn(folder: string): string[] {
  const file = join(folder, "history.bincode");
  if (existsSync(file)) return [file];
  if (holdsCobraLogs(folder)) return [folder];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? historiesIn(join(folder, entry.name)) : [],
  );
}

function historyAt(path: string): TransactionHistory {
  const document = readTransactions(path);
  if (document === null || document instanceof Error) throw new Error(`cannot read ${path}`, { cause: document });
  return document.history;
}

async function rowOfFolder(folder: string, level: IsolationLevel): Promise<string[]> {
  progress(`${folder}: ${level}`);
  const checks: Awaited<ReturnType<typeof timed>>[] = [];
  for (const path of historiesIn(folder)) checks.push(await timed(() => historyAt(path), level));
  const answers = [true, "unknown", false].map((answer) => checks.filter(({ valid }) => valid === answer));
  const counts = [checks, ...answers, checks.filter(({ isConfirmed }) => isConfirmed)].map(({ length }) =>
    whole(length),
  );
  const times = [0.5, 1].map(
    (share) =>
      `${whole(
        quantile(
          checks.map(({ cpuMs }) => cpuMs),
          share,
        ),
      )} ms`,
  );
  return [resolve(folder).split(sep).slice(-2).join("/"), level, ...counts, ...times];
}

const generated: string[][] = [];
for (const level of ["strict-serializable", "strong-snapshot-isolation", "strong-session-serializable"] as const) {
  const hasClock = level !== "strong-session-serializable";
  const row = [hasClock ? level : `${level}, without a clock`];
  for (const count of [10_000, 100_000]) {
    const history = registerHistory(level, count, hasClock);
    const { valid, cpuMs } = await timed(() => history, level);
    row.push(`${valid === true ? "valid" : valid}, ${whole(cpuMs)} ms`);
  }
  generated.push(row);
}

const published: string[][] = [];
for (const level of ["serializable", "snapshot-isolation"] as const)
  for (const folder of flags[level])
    published.push(await rowOfFolder(folder, `strong-session-${level}`), await rowOfFolder(folder, level));

const text = [
  "## The search for an order of register transactions",
  "",
  `Command: \`npm run bench -- registers --serializable DIR --snapshot-isolation DIR\`. Machine: ${machine()}.`,
  "Times are processor time in one process, and include the verifier.",
  "",
  "Generated histories with 20 clients, 10 keys and 1 to 4 steps, half of them writes:",
  "",
  ...table(["level", "10,000 transactions", "100,000 transactions"], generated),
  "Published histories, including reading. A rejection is confirmed if the verifier could judge its counterexample.",
  "",
  ...table(
    ["folder", "level", "histories", "valid", "unknown", "rejected", "confirmed", "median", "slowest"],
    published,
  ),
].join("\n");
console.log(text);
if (flags.write) await writePart("registers", text);
