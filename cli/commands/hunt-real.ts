// The part of `minos hunt` for real nodes.
//
// Such a hunt starts each run as a campaign does, as a process of `minos run`. But it has no list of runs: each one's
// size, workloads, faults and speed are chosen when it is about to start (campaign/hunt/).
import { basename, join, relative } from "node:path";
import {
  argsOfOptions,
  avoidingParkedBugs,
  cellOf,
  defaultRegressions,
  Finisher,
  parkedBugsOf,
  realHuntOf,
  realHuntRunner,
  titlesOfFamilies,
  withParkedRegressions,
} from "../../campaign/index.js";
import type { HuntWork, RealHunt } from "../../campaign/index.js";
import { formatDuration, plural, UsageError } from "../../common/index.js";
import { parkedFoldersIn, sourceOf } from "../../plan/index.js";
import { forgetStates, type ExitCode } from "../../run/index.js";
import { folded } from "../labelled.js";
import { optionsFrom, clusterSettingsFrom } from "../run-options.js";
import type { Terminal } from "../terminal.js";
import { openAndPerformBatch, runOptionsOf, sessionOf } from "./campaign.js";
import type { HuntFlags } from "./hunt.js";
import type { HuntOfMode } from "../extension.js";
import { openHunt, type OpenHunt } from "./hunt-folder.js";
import { isHitOfRequest, isSiteOfLoss } from "../../cluster/index.js";

/** The options of `minos run` that only a hunt on real nodes takes. */
// prettier-ignore
export const optionsForRealNodes = [
  "on", "client", "compose", "kubernetes", "profile", "targets", "serve", "exclude", "allow", "system_version",
  "thresholds", "speed", "replication", "convergence", "operation_timeout_ms", "recovery_bound_ms",
  "checker_time_ms", "checker_memory_mb",
] as const;

const defaultBudgetMs = 600_000;

export const realHunt: HuntOfMode = { takes: async () => true, dryRun, perform };

/**
 * Prepares a new or resumed hunt from the options for its runs, as the user has typed them. The hunt's folder stores
 * these options in the field `words`.
 */
const prepareRealHunt = (runOptions: Readonly<Record<string, string>>) =>
  realHuntOf(optionsFrom(withParkedRegressions(runOptions)), clusterSettingsFrom(runOptions));

/** Prepares a new hunt. Returns it with the fields that its folder stores about its runs. Throws UsageError. */
async function beginRealHunt(flags: HuntFlags) {
  const { keepGoing = true } = flags;
  if (!keepGoing && flags.shard !== undefined)
    throw new UsageError(
      "--no-keep-going does not work with --shard on real nodes, because no shard learns of the finds of another",
      "leave one of the two options out",
    );

  const runOptions = runOptionsOf({ ...flags, rate: flags.rate?.toString() });
  const hunt = await prepareRealHunt(runOptions);
  const load = { system: hunt.prepared.plan.system, settings: flags.set };
  // Each run states its own speed, because one that follows up a find has the normal speed whatever the user has given.
  const { speed: _speed, ...ofEveryRun } = runOptions;
  return {
    hunt,
    keep_going: keepGoing,
    words: runOptions,
    load,
    load_words: argsOfOptions(ofEveryRun),
    build: hunt.build,
  };
}

/** Throws UsageError for the folder of a hunt whose mode this copy of Minos lacks. */
async function resumeRealHunt({ words }: HuntWork) {
  // Only a hunt on real nodes stores the typed options of its runs.
  if (words === undefined) throw new UsageError("--resume: this copy of Minos lacks the extension that made the hunt");

  const hunt = await prepareRealHunt(words);
  return { hunt, build: hunt.build };
}

/** Says what the hunt would choose from. */
async function dryRun(flags: HuntFlags) {
  const { hunt } = await beginRealHunt(flags);
  const { prepared, choices } = hunt;
  const pairs = choices.flatMap((choice) => choice.pairs);
  const lists = {
    nodes: [...new Set(choices.map(({ nodes }) => nodes))],
    workloads: [...new Set(pairs.map(({ workload }) => workload))],
    families: [...new Set(pairs.map(({ family }) => family))],
  };

  const { notes = [] } = prepared.on;
  const families = plural(lists.families.length, "family", "families");
  const budget = formatDuration(flags.budget ?? defaultBudgetMs);
  const result = `The hunt can start on real nodes (${prepared.on.name}), with ${families} of faults and a budget of ${budget}.`;
  const shown = { ...lists, families: titlesOfFamilies(hunt.traits, lists.families) };
  const lines = [
    ...folded("result", result),
    ...Object.entries(shown).flatMap(([label, list]) => folded(label, list.join(", "))),
    ...notes,
  ];
  return { lines, document: { simulated: false, notes, ...lists } };
}

/** Makes the runs of the hunt, prints its summary, and returns its exit code. */
async function perform(flags: HuntFlags, terminal: Terminal): Promise<ExitCode> {
  const preparation = { defaultBudgetMs, begin: () => beginRealHunt(flags), resume: resumeRealHunt };
  const open = await openHunt(flags, preparation, terminal);

  const { record, work, hunt, leftMs } = open;
  const { results, parallel, shrinkBudget } = flags;
  // The hunt's folder does not store the parked bugs, so a resumed hunt accepts those that were parked meanwhile.
  const { speed: _speed, ...ofEveryRun } = withParkedRegressions(work.words ?? {});
  const words = { ...ofEveryRun, crashPointFile: memoryFileOf(open) };
  // An application has no version that would tell a change of its code. So each new hunt breaks all requests again,
  // and counts the sites of its losses anew.
  const isAboutApplication = (state: string): boolean => isHitOfRequest(state) || isSiteOfLoss(state);
  if (record.tally.endedRuns.length === 0) forgetStates(words.crashPointFile, isAboutApplication);

  const parked = parkedBugsOf(hunt);
  const foreign = parkedFoldersIn(defaultRegressions).filter((folder) => !parked.some(({ link }) => link === folder));
  for (const folder of foreign) {
    const why = `The bug ${basename(folder)} was not parked for this hunt's system, client, version and settings`;
    for (const line of folded("note", `${why}, so the hunt does not accept it.`)) terminal.err(line);
  }
  record.isSetUp({
    parked: parked.map(({ link, title }) => ({ name: basename(link), title })),
    avoided_families: [...avoidingParkedBugs(hunt).avoided],
  });
  const documentOf = () => ({ parked: parked.map(({ link }) => basename(link)) });

  return openAndPerformBatch(async () => {
    const options = { results, ...(parallel && { parallel: String(parallel) }) };
    // The session is set up like that of a campaign with one run. `realHuntRunner` then draws each actual run.
    const firstRun = { plans: [{}], words, cells: [cellOf(record.header, 0)] };
    const runs = { work: firstRun, prepared: hunt.prepared, leftMs };
    const session = await sessionOf(options, record, runs, terminal);

    const runner = realHuntRunner(hunt, record, session);
    // The folder of a job may lie behind a network, which is too slow for the disks of a cluster.
    if (record.isWorker && shrinkBudget === undefined) return { ...session, runner, documentOf };

    const cluster = clusterSettingsFrom(ofEveryRun);
    const { knownBugs } = ofEveryRun;
    const beside = new Finisher(record, { ...session, knownBugs, cluster, extraMs: shrinkBudget ?? 0 });
    return { ...session, runner, beside, documentOf };
  }, terminal);
}

/** The file that remembers which crash points were tried. All hunts in the same version of a system share it. */
function memoryFileOf({ record, hunt }: OpenHunt<RealHunt>): string {
  const { plan, system } = hunt.prepared;
  const subject = `${relative("", sourceOf(plan).file ?? plan.system)}-${system.version}`;
  const name = subject.replaceAll(/\W+/g, "-").slice(-200);
  // The hunt's folder lies two levels below the results folder.
  return join(record.folder.directory, "..", "..", "memory", `${name}.json`);
}
