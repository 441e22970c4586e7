// Counts what the runs below each folder have made a system do, to compare a hunt with a run of `deep`.
import { existsSync, statSync } from "node:fs";
import { basename } from "node:path";
import { Command } from "commander";
import { type FaultEvent } from "../../history/index.js";
import {
  mergedLogs,
  readJsonLines,
  readStoredVerdict,
  storedNodes,
  timeOfStamp,
  type RunDirectory,
} from "../../run/index.js";
import { runsBelow } from "./runs-below.js";
import { table } from "../table.js";

/** ZooKeeper logs the first line once for each leader that gets a majority, and one of the others for each follower that joins. */
const lines = {
  elections: /Have quorum of supporters/,
  catchUps: /Getting a diff from the leader|Getting a snapshot from leader|Truncating log to get in sync/,
};

/** Counts from the start of the load, because each boot has an election, and a hunt boots more often. */
async function countIn(run: RunDirectory, grep: RegExp): Promise<number> {
  let count = 0;
  const query = { nodes: storedNodes(run), fromNs: 0, toNs: Infinity, grep, errors: false };
  for await (const { kind } of mergedLogs(run, query)) if (kind === "line") count += 1;
  return count;
}

const killedAt = (run: RunDirectory): readonly string[] =>
  (readStoredVerdict(run).checkers.find(({ checker }) => checker === "crash-points")?.table?.rows ?? []).flatMap(
    (row) => (Number(row.at(-1)) > 0 ? String(row[0]) : []),
  );

const heldAt = (run: RunDirectory): readonly string[] =>
  (readJsonLines(run.faultsFile) as readonly FaultEvent[])
    .filter(({ kind, stage }) => kind === "slow-call" && stage === "confirmed-on")
    .flatMap(({ targets, evidence }) => targets.map((node) => evidence.nodes?.[node]?.held_call))
    .filter((point) => typeof point === "string");

async function rowOf(folder: string): Promise<readonly string[]> {
  const runs = runsBelow(folder).filter((run) => existsSync(run.verdictFile) && existsSync(run.historyFile));
  const beganMs = Math.min(...runs.map(({ path }) => timeOfStamp(basename(path)) ?? Infinity));
  const minutes = (Math.max(...runs.map(({ verdictFile }) => statSync(verdictFile).mtimeMs)) - beganMs) / 60_000;
  let elections = 0;
  let catchUps = 0;
  for (const run of runs) {
    elections += await countIn(run, lines.elections);
    catchUps += await countIn(run, lines.catchUps);
  }
  const killed = runs.flatMap(killedAt);
  const points = [new Set(killed).size, new Set([...killed, ...runs.flatMap(heldAt)]).size];
  return [folder, runs.length, runs.length === 0 ? "–" : minutes.toFixed(1), elections, catchUps, ...points].map(
    String,
  );
}

const program = new Command("npm run bench -- hunt-speed")
  .description("count ZooKeeper's elections and catch-ups, and any system's distinct crash points with a fault")
  .argument("<folders...>", "results folders; all runs below one are added up")
  .parse();
for (const folder of program.args) if (!existsSync(folder)) program.error(`${folder} does not exist`);
const rows = [];
for (const folder of program.args) rows.push(await rowOf(folder));
const head = [
  "folder",
  "runs",
  "minutes",
  "elections",
  "catch-ups",
  "points with a crash",
  "with a crash or a slow call",
];
console.log(table(head, rows));
