// The part of `minos hunt` for a system that cannot be simulated.
//
// Such a hunt starts each run as a campaign does, as a process of `minos run`. But it has no list of runs: each one's
// size, workloads, faults and speed are chosen when it is about to start (campaign/real-hunt/).
import { join, relative } from "node:path";
import { argsOfOptions, cellOf, realHuntOf, realHuntRunner } from "../../campaign/index.js";
import type { BatchRecord, HuntWork, RealHunt, Summary } from "../../campaign/index.js";
import { messageOf } from "../../common/index.js";
import { sourceOf } from "../../plan/index.js";
import { forgetStates, type ExitCode } from "../../run/index.js";
import { folded } from "../labelled.js";
import { optionsFrom, clusterSettingsFrom } from "../run-options.js";
import type { Terminal } from "../terminal.js";
import { openAndPerformBatch, runOptionsOf, sessionOf } from "./campaign.js";
import type { HuntFlags } from "./hunt.js";
import { performShrink } from "./shrink.js";
import { isHitOfRequest } from "../../extensions/applications/requests/kinds.js";

/** The options of `minos run` that only a hunt on real nodes takes. */
// prettier-ignore
export const optionsForRealNodes = [
  "on", "client", "compose", "kubernetes", "profile", "targets", "serve", "exclude", "allow", "system_version",
  "thresholds", "speed", "replication", "convergence", "operation_timeout_ms", "recovery_bound_ms",
  "checker_time_ms", "checker_memory_mb",
] as const;

/**
 * Prepares a new or resumed hunt from the options for its runs, as the user has typed them. The hunt's folder stores
 * these options in the field `words`.
 */
export const prepareRealHunt = (runOptions: Readonly<Record<string, string>>) =>
  realHuntOf(optionsFrom(runOptions), clusterSettingsFrom(runOptions));

/** Prepares a new hunt. Returns it with the fields that its folder stores about its runs. Throws UsageError. */
export async function beginRealHunt(flags: HuntFlags) {
  const runOptions = runOptionsOf({ ...flags, rate: flags.rate?.toString() });
  const hunt = await prepareRealHunt(runOptions);
  const load = { system: hunt.prepared.plan.system, settings: flags.set };
  // Each run states its own speed, because one that follows up a find has the normal speed whatever the user has given.
  const { speed: _speed, ...ofEveryRun } = runOptions;
  return { hunt, words: runOptions, load, load_words: argsOfOptions(ofEveryRun), build: hunt.build };
}

/** Carries out --dry-run: prints what the hunt would choose from. */
export function printChoices({ prepared, choices }: RealHunt, terminal: Terminal): void {
  const pairs = choices.flatMap((choice) => choice.pairs);
  const lists = {
    nodes: [...new Set(choices.map(({ nodes }) => nodes))],
    workloads: [...new Set(pairs.map(({ workload }) => workload))],
    families: [...new Set(pairs.map(({ family }) => family))],
  };

  const { notes = [] } = prepared.on;
  const lines = Object.entries(lists).flatMap(([label, list]) => folded(label, list.join(", ")));
  for (const line of [...notes, ...lines]) terminal.out(line);
  terminal.document({ simulated: false, notes, ...lists });
}

/** A hunt whose folder is open. */
interface OpenHunt {
  /** The hunt's folder, and the results in it. */
  readonly record: BatchRecord;
  /** What the folder stores about the hunt, such as its first seed and its options. */
  readonly work: HuntWork;
  readonly hunt: RealHunt;
  /** How much longer new runs may start. */
  readonly leftMs: number;
}

/** Makes the runs of the hunt, prints its summary, and returns its exit code. */
export function performRealHunt(flags: HuntFlags, openHunt: OpenHunt, terminal: Terminal): Promise<ExitCode> {
  const { record, work, hunt, leftMs } = openHunt;
  const { results, parallel, shrinkBudget } = flags;
  const { speed: _speed, ...ofEveryRun } = work.words ?? {};
  const words = { ...ofEveryRun, crashPointFile: memoryFileOf(openHunt) };
  // An application has no version that would tell a change of its code. So each new hunt breaks all requests again.
  if (record.tally.endedRuns.length === 0) forgetStates(words.crashPointFile, isHitOfRequest);

  /**
   * With --shrink-budget, shrinks one run of each kind of violation that the hunt has found (`finds`). A find that cannot
   * be shrunk has no `shrink` command. The finds share the time equally.
   */
  const shrinkFinds = async ({ finds, stopped }: Summary): Promise<object> => {
    if (shrinkBudget === undefined || finds === null || stopped === "interrupted") return {};
    const shrinkable = finds.filter(({ shrink }) => shrink !== undefined);
    const limits = { ...words, budget: shrinkBudget / shrinkable.length, allowCode: true };

    // The document of --json belongs to the hunt, so shrinking must not replace it.
    const withoutDocument = { ...terminal, document: () => undefined };
    for (const { directory } of shrinkable)
      await performShrink(directory ?? "", limits, withoutDocument).catch((error) => terminal.err(messageOf(error)));
    return {};
  };

  return openAndPerformBatch(async () => {
    const options = { results, ...(parallel && { parallel: String(parallel) }) };
    // The session is set up like that of a campaign with one run. `realHuntRunner` then draws each actual run.
    const firstRun = { plans: [{}], words, cells: [cellOf(record.header, 0)] };
    const runs = { work: firstRun, prepared: hunt.prepared, leftMs };
    const session = await sessionOf(options, record, runs, terminal);
    return { ...session, runner: realHuntRunner(hunt, record, session), after: shrinkFinds };
  }, terminal);
}

/** The file that remembers which crash points were tried. All hunts in the same version of a system share it. */
function memoryFileOf({ record, hunt }: OpenHunt): string {
  const { plan, system } = hunt.prepared;
  const subject = `${relative("", sourceOf(plan).file ?? plan.system)}-${system.version}`;
  const name = subject.replaceAll(/\W+/g, "-").slice(-200);
  // The hunt's folder lies two levels below the results folder.
  return join(record.folder.directory, "..", "..", "memory", `${name}.json`);
}
