// Counts what the runs below each folder have made etcd, NATS or ZooKeeper do, to compare the hunts of two builds.
//
// The counts come from the nodes' own logs. So they do not depend on what a build of Minos records or claims, and the
// stored hunts of any build can be measured. Only lines after a run's first fault count, because each boot has an
// election, and a hunt that boots more often has not searched more.
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename } from "node:path";
import { Command } from "commander";
import { type FaultEvent } from "../../history/index.js";
import { mergedLogs, readJsonLines, storedNodes, timeOfStamp, type RunDirectory } from "../../run/index.js";
import { table } from "../table.js";
import { runsBelow } from "./runs-below.js";

/** The lines that a system logs. In each pattern, the first capture names the replication group, if there are several. */
interface LogPatterns {
  /** The winner of an election logs this once. */
  readonly election: RegExp;
  /** One side logs this for each catch-up by snapshot that was not broken off. */
  readonly snapshot: RegExp;
  /** A catch-up by snapshot has failed. One that a fault has only delayed leaves no such line. */
  readonly brokenOff: RegExp | null;
}

const patternsBySystem: Readonly<Record<string, LogPatterns>> = {
  etcd: {
    election: /became leader at term/,
    snapshot: /"applied snapshot"/,
    brokenOff: /"failed to send database snapshot"/,
  },
  // The elections of the metadata group and of consumers are left out, because those groups carry no writes.
  nats: {
    election: /new stream leader for '(.*)'/,
    snapshot: /Catchup for stream '(.*)' complete\b/,
    brokenOff: /Catchup for stream '(.*?)' (?:stalled|errored|was aborted)/,
  },
  // A follower logs the begin of a transfer, and nothing that tells a failed transfer from any other lost connection.
  zookeeper: { election: /Have quorum of supporters/, snapshot: /Getting a snapshot from leader/, brokenOff: null },
};

interface Counts {
  elections: number;
  snapshots: number;
  brokenOff: number;
  /** The groups in which a leader was elected. */
  readonly groups: Set<string>;
}

/** Both sides of a catch-up may log its failure, and a retry may fail again. Lines within this time count as one. */
const sameFailureNs = 1e9;

async function countIn(run: RunDirectory, patterns: LogPatterns): Promise<Counts> {
  const counts: Counts = { elections: 0, snapshots: 0, brokenOff: 0, groups: new Set() };
  const [firstFault] = readJsonLines(run.faultsFile) as readonly FaultEvent[];
  if (firstFault === undefined) return counts;

  const lastFailureNs = new Map<string, number>();
  const query = { nodes: storedNodes(run), fromNs: firstFault.time, toNs: Infinity, grep: null, errors: false };
  for await (const entry of mergedLogs(run, query)) {
    if (entry.kind !== "line") continue;
    if (patterns.snapshot.test(entry.text)) counts.snapshots += 1;

    const election = patterns.election.exec(entry.text);
    if (election !== null) {
      counts.elections += 1;
      counts.groups.add(election[1] ?? "");
    }

    const failure = patterns.brokenOff?.exec(entry.text) ?? null;
    if (failure !== null) {
      const group = failure[1] ?? "";
      if (entry.timeNs - (lastFailureNs.get(group) ?? -Infinity) > sameFailureNs) counts.brokenOff += 1;
      lastFailureNs.set(group, entry.timeNs);
    }
  }
  return counts;
}

/** The wall time from the start of the first run to the last verdict. */
function minutesOf(runs: readonly RunDirectory[]): number {
  const beganMs = Math.min(...runs.map(({ path }) => timeOfStamp(basename(path)) ?? Infinity));
  const endedMs = Math.max(...runs.map(({ verdictFile }) => statSync(verdictFile).mtimeMs));
  return (endedMs - beganMs) / 60_000;
}

/** Reads only this field, so that the logs count even if the rest of the plan cannot be loaded. */
const systemOf = ({ planFile }: RunDirectory): string =>
  (JSON.parse(readFileSync(planFile, "utf8")) as { readonly system: string }).system;

async function rowOf(folder: string): Promise<readonly string[]> {
  const runs = runsBelow(folder).filter((run) => existsSync(run.verdictFile) && existsSync(run.faultsFile));
  const systems = [...new Set(runs.map((run) => systemOf(run)))];
  const patterns = systems.length === 1 ? patternsBySystem[systems.join()] : undefined;
  if (patterns === undefined) {
    const known = Object.keys(patternsBySystem).join(", ");
    return program.error(`${folder} must have runs of one of ${known}; it has ${systems.join(", ") || "none"}`);
  }

  const counts: Counts[] = [];
  for (const run of runs) counts.push(await countIn(run, patterns));

  const minutes = minutesOf(runs);
  const totalOf = (name: Exclude<keyof Counts, "groups">): string => {
    const total = counts.reduce((sum, ofRun) => sum + ofRun[name], 0);
    return `${total} (${(total / minutes).toFixed(1)})`;
  };
  return [
    folder,
    String(runs.length),
    minutes.toFixed(1),
    String(Math.max(...counts.map(({ groups }) => groups.size))),
    totalOf("elections"),
    totalOf("snapshots"),
    patterns.brokenOff === null ? "–" : totalOf("brokenOff"),
  ];
}

const program = new Command("npm run bench -- hunt-speed")
  .description("count the elections and the catch-ups by snapshot in the logs of etcd, NATS or ZooKeeper")
  .argument("<folders...>", "results folders; all runs below one are added up")
  .parse();
for (const folder of program.args) if (!existsSync(folder)) program.error(`${folder} does not exist`);

const rows = [];
for (const folder of program.args) rows.push(await rowOf(folder));

const head = [
  "folder",
  "runs",
  "minutes",
  "most groups with elections in a run",
  "elections (a minute)",
  "catch-ups by snapshot (a minute)",
  "further ones that were broken off (a minute)",
];
console.log(table(head, rows));
