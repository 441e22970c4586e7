// Compares the checker with Porcupine (Go) and prints Markdown: `npm run bench -- checker`.
// It takes about half an hour, mostly for Porcupine. Progress goes to standard error.
//
//   --repeat N       timings of each history; the median counts (default 7, after a warm-up)
//   --histories N    generated histories for each row (default 20)
//   --timeout S      limit of one check by Porcupine (default 30 s); its memory limit is 4 GiB
//   --hopeless N     seeds that Porcupine gets in rows that it cannot answer (default 2)
//   --largest N      operations of the largest history (default 10000000)
//   --runs DIR       the stored runs to judge (default results)
//   --only A,B       sections: recorded, stored, generated, large
//   --write          replace these sections of bench/RESULTS.md
//
// Both use one thread (GOMAXPROCS=1). The times include validating the input and verifying the
// linearization. They exclude reading files and explaining violations.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import type { ChildTask, LargeAnswer } from "./checker-child.js";
import { registerHistory, type RegisterHistoryOptions } from "./checker-histories.js";
import { Porcupine, type PeerHistory, type PeerResult } from "./checker-peer.js";
import { etcdNames, kvNames, recordedFolder, recordedHistory } from "./checker-recorded.js";
import { judgeStoredRuns } from "./checker-stored.js";
import { median, requireAgreement, runOurs } from "./checker-subject.js";
import { progress, shown, sum, table, times } from "./checker-text.js";
import { machine, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: {
    repeat: { type: "string", default: "7" },
    histories: { type: "string", default: "20" },
    timeout: { type: "string", default: "30" },
    hopeless: { type: "string", default: "2" },
    largest: { type: "string", default: "10000000" },
    runs: { type: "string", default: "results" },
    only: { type: "string", default: "recorded,stored,generated,large" },
    write: { type: "boolean", default: false },
  },
});

const repeat = Number(flags.repeat);
const warmUp = 5;
/** The JIT needs this many rounds for rare paths in short histories. Go is compiled ahead. */
const roundsOfRecorded = 1_000;
const seeds = Array.from({ length: Number(flags.histories) }, (_, seed) => seed);
const timeoutMs = Number(flags.timeout) * 1_000;
const largest = Number(flags.largest);
const own = { repeat, warmUp, timeoutMs: 60_000 };

async function inChild<Answer>(task: ChildTask, heapMb = 4096): Promise<Answer> {
  const path = join(import.meta.dirname, "checker-child.ts");
  const node = [`--max-old-space-size=${heapMb}`, "--expose-gc", ...process.execArgv];
  const { stdout } = await promisify(execFile)(process.execPath, [...node, path, JSON.stringify(task)], {
    maxBuffer: 2 ** 26,
  });
  return JSON.parse(stdout) as Answer;
}

interface Beside {
  readonly ours: readonly number[];
  readonly theirs: readonly number[] | null;
}

/** Medians for each history, warm, both sides in turn. */
async function measureRecorded(names: readonly string[], porcupine: Porcupine | null): Promise<Beside> {
  const histories = names.map(recordedHistory);
  const results = porcupine === null ? null : await porcupine.run(histories, { repeat, warmUp, timeoutMs });
  // Warm up the JIT on all histories before timing any.
  for (let round = 0; round < roundsOfRecorded; round++)
    for (const history of histories) runOurs(history, { ...own, warmUp: 0, repeat: 1 });
  const ours = histories.map((history, index) => {
    const { decision, ms } = runOurs(history, own);
    const theirs = results?.[index];
    if (theirs !== undefined) requireAgreement(names[index] ?? "", decision, theirs.verdict);
    return median(ms);
  });
  return { ours, theirs: results?.map(({ ms }) => median(ms)) ?? null };
}

async function recordedSection(porcupine: Porcupine | null): Promise<readonly string[]> {
  if (recordedFolder === undefined) {
    console.error("NOTICE: MINOS_RECORDED_HISTORIES is not set, so the recorded histories are not measured");
    return [];
  }
  const rows: string[][] = [];
  progress("52 etcd logs, warm");
  const warm = await measureRecorded(etcdNames, porcupine);
  progress("52 etcd logs, cold");
  const cold = await inChild<readonly number[]>({ task: "cold-recorded", names: etcdNames });
  const coldTheirs =
    porcupine === null
      ? null
      : await porcupine.run(etcdNames.map(recordedHistory), { repeat: 1, warmUp: 0, timeoutMs });
  rows.push(row("52 etcd logs, sum", sum(warm.ours), warm.theirs === null ? null : sum(warm.theirs)));
  const theirsCold = coldTheirs === null ? null : sum(coldTheirs.map(({ ms }) => ms[0] ?? Number.NaN));
  rows.push(row("the same, cold: each log once, in a new process", sum(cold), theirsCold));
  if (warm.theirs !== null) {
    const { ours, theirs } = warm;
    const ratios = theirs.map((ms, index) => ms / (ours[index] ?? Number.NaN));
    const slowest = theirs.indexOf(Math.max(...theirs));
    rows.push(row(`Porcupine's slowest log (${etcdNames[slowest] ?? ""})`, ours[slowest] ?? 0, theirs[slowest] ?? 0));
    const min = ratios.indexOf(Math.min(...ratios));
    rows.push(row(`the log with the lowest ratio (${etcdNames[min] ?? ""})`, ours[min] ?? 0, theirs[min] ?? 0));
    const slower = ratios.filter((ratio) => ratio < 1).length;
    rows.push(["logs slower than Porcupine", String(slower), "", ""]);
  }
  progress("kv histories");
  const kv = await measureRecorded(kvNames, porcupine);
  for (const [index, name] of kvNames.entries())
    rows.push(row(name, kv.ours[index] ?? Number.NaN, kv.theirs?.[index] ?? null));
  const note = `Minos first warms up for ${roundsOfRecorded.toLocaleString("en-US")} rounds.`;
  return ["### Recorded histories", "", note, "", ...table(["work", "Minos", "Porcupine", "ratio"], rows)];
}

function row(name: string, ours: number, theirs: number | null): string[] {
  return [name, shown(ours), theirs === null ? "–" : shown(theirs), theirs === null ? "–" : times(theirs / ours)];
}

interface GeneratedRow {
  readonly name: string;
  readonly options: Omit<RegisterHistoryOptions, "seed">;
  /** Porcupine cannot answer this row, so it gets only a few seeds. */
  readonly hopeless: boolean;
}

const generatedRows: readonly GeneratedRow[] = [
  {
    name: "10k operations, 16 clients, unique values",
    options: { operations: 10_000, clients: 16, values: "unique", unknownShare: 0 },
    hopeless: true,
  },
  {
    name: "the same with one stale read",
    options: { operations: 10_000, clients: 16, values: "unique", unknownShare: 0, staleRead: true },
    hopeless: true,
  },
  {
    name: "1k operations, 16 clients, 8 values, 5 % unknown",
    options: { operations: 1_000, clients: 16, values: 8, unknownShare: 0.05 },
    hopeless: false,
  },
  {
    name: "the same with one stale read",
    options: { operations: 1_000, clients: 16, values: 8, unknownShare: 0.05, staleRead: true },
    hopeless: false,
  },
];

function generated(options: Omit<RegisterHistoryOptions, "seed">, seed: number): PeerHistory {
  return { operations: registerHistory({ ...options, seed }), model: "cas-register", initial: null };
}

async function generatedRow({ name, options, hopeless }: GeneratedRow, porcupine: Porcupine | null): Promise<string[]> {
  const ours: number[] = [];
  const theirs: number[] = [];
  const ratios: number[] = [];
  const counts = { valid: 0, invalid: 0, unknown: 0, given: 0, stopped: 0 };
  const histories = seeds.map((seed) => generated(options, seed));
  // Warm up the JIT on all histories before timing any.
  for (const history of histories) runOurs(history, { ...own, warmUp: 0, repeat: warmUp });
  for (const [seed, history] of histories.entries()) {
    progress(`${name}, seed ${seed}`);
    const { decision, ms } = runOurs(history, own);
    counts[decision.valid === true ? "valid" : decision.valid === false ? "invalid" : "unknown"] += 1;
    ours.push(median(ms));
    if (porcupine === null || (hopeless && seed >= Number(flags.hopeless))) continue;
    // Repeat only checks that take less than a second.
    let [result] = await porcupine.run([history], { repeat: 1, warmUp: 0, timeoutMs });
    if (result !== undefined && (result.ms[0] ?? Infinity) < 1_000)
      [result] = await porcupine.run([history], { repeat, warmUp: 1, timeoutMs });
    if (result === undefined) continue;
    requireAgreement(`${name}, seed ${seed}`, decision, result.verdict);
    if (result.verdict === "valid" || result.verdict === "invalid") counts.given += 1;
    else counts.stopped += 1;
    theirs.push(median(result.ms));
    ratios.push(median(result.ms) / median(ms));
    progress(
      `${name}, seed ${seed}: ${shown(median(ms))}, Porcupine ${describe(result)}, ${times(ratios.at(-1) ?? 0)}`,
    );
  }
  const cold = await inChild<number>({ task: "cold-generated", options: { ...options, seed: 0 } });
  const asked = counts.given + counts.stopped;
  return [
    name,
    `${counts.valid} / ${counts.invalid} / ${counts.unknown}`,
    `${shown(median(ours))} / ${shown(Math.max(...ours))}`,
    shown(cold),
    asked === 0 ? "–" : `${counts.given} of ${asked}`,
    theirs.length === 0 ? "–" : `${shown(median(theirs))} / ${shown(Math.max(...theirs))}`,
    ratios.length === 0 ? "–" : `${times(median(ratios))} / ${times(Math.min(...ratios))}`,
  ];
}

function describe({ verdict, ms, peak_mb: peakMb }: PeerResult): string {
  return `${verdict} ${shown(median(ms))}, ${peakMb.toFixed(0)} MB`;
}

async function generatedSection(porcupine: Porcupine | null): Promise<readonly string[]> {
  const rows: string[][] = [];
  for (const each of generatedRows) rows.push(await generatedRow(each, porcupine));
  const head = [
    "work",
    "valid / invalid / unknown",
    "Minos median / worst",
    "cold",
    "Porcupine answered",
    "Porcupine median / worst",
    "ratio median / worst",
  ];
  return [
    `### Generated histories, ${seeds.length} seeds`,
    "",
    `Porcupine gets only ${flags.hopeless} seeds in rows that it cannot answer, and is stopped after ${flags.timeout} s.`,
    "A check by Porcupine that was stopped counts with the time until then, so its ratio is a lower bound.",
    "",
    ...table(head, rows),
  ];
}

function sizes(): readonly number[] {
  const some: number[] = [];
  for (let size = 10_000; size <= largest; size *= 10) some.push(size);
  return some;
}

async function largeSection(): Promise<readonly string[]> {
  const rows: string[][] = [];
  let min = Infinity;
  let max = 0;
  for (const operations of sizes()) {
    progress(`one key, ${operations} operations`);
    const options = { seed: 1, operations, clients: 32, values: "unique", unknownShare: 0.01 } as const;
    const turns = operations < 100_000 ? 41 : operations > 1_000_000 ? 5 : 11;
    const answer = await inChild<LargeAnswer>({ task: "large", options, repeat: turns }, 16_384);
    const ms = median(answer.ms);
    min = Math.min(min, ms / operations);
    max = Math.max(max, ms / operations);
    rows.push([
      operations.toLocaleString("en"),
      `${String(answer.valid)}, ${answer.engine ?? ""}`,
      shown(ms),
      shown(answer.ms[0] ?? Number.NaN),
      `${((ms / operations) * 1e6).toFixed(0)} ns`,
      shown(answer.sortMs),
      `${answer.growthMb.toFixed(0)} MB`,
    ]);
    progress(rows.at(-1)?.join(" | ") ?? "");
  }
  return [
    "### One key, 32 clients, unique values, 1 % unknown",
    "",
    "Times run from operations in memory to a verified linearization. Memory is the growth of the resident set during the first check.",
    "",
    ...table(["operations", "verdict", "median", "first", "each", "sorting as many doubles", "memory"], rows),
    `Ratio of the highest to the lowest time per operation: ${(max / min).toFixed(2)}.`,
    "",
  ];
}

function storedSection(folder: string): readonly string[] {
  progress(`stored runs in ${folder}`);
  return ["### Histories that `minos run` recorded", "", ...judgeStoredRuns(folder), ""];
}

const porcupine = Porcupine.build();
try {
  const sections: Readonly<Record<string, () => Promise<readonly string[]>>> = {
    recorded: () => recordedSection(porcupine),
    stored: () => Promise.resolve(storedSection(flags.runs)),
    generated: () => generatedSection(porcupine),
    large: largeSection,
  };
  for (const name of flags.only.split(",")) {
    const section = sections[name];
    if (section === undefined) throw new Error(`--only: "${name}" is not one of ${Object.keys(sections).join(", ")}`);
    const lines = await section();
    if (lines.length === 0) continue;
    const command = `Command: \`npm run bench -- checker --only ${name} --repeat ${repeat}\`.`;
    const text = [...lines, `${command} Machine: ${machine()}, ${porcupine?.version ?? "no Porcupine"}.`].join("\n");
    console.log(`${text}\n`);
    if (flags.write) await writePart(`checker-${name}`, text);
  }
} finally {
  porcupine?.remove();
}
