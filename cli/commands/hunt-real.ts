// minos hunt on real nodes: its runs are those of a campaign, but each is drawn when its turn has come.
import { join, relative } from "node:path";
import { argsOfOptions, cellOf, realHuntOf, realHuntRunner } from "../../campaign/index.js";
import type { BatchRecord, HuntWork, RealHunt, Summary } from "../../campaign/index.js";
import { messageOf, UsageError } from "../../common/index.js";
import { sourceOf } from "../../plan/index.js";
import type { ExitCode } from "../../run/index.js";
import { optionsFrom, settingsFrom } from "../run-options.js";
import type { Terminal } from "../terminal.js";
import { performMany, runOptionsOf, sessionOf } from "./campaign.js";
import type { HuntFlags } from "./hunt.js";
import { performShrink } from "./shrink.js";

/** The options of `minos run` that only a hunt on real nodes takes. */
// prettier-ignore
export const realOptions = [
  "on", "client", "compose", "profile", "targets", "serve", "exclude", "allow", "system_version", "thresholds",
  "nodes", "replication", "convergence", "keys", "operation_timeout_ms", "recovery_bound_ms",
  "checker_time_ms", "checker_memory_mb",
] as const;

export const resumeReal = (words: Readonly<Record<string, string>>) =>
  realHuntOf(optionsFrom(words), settingsFrom(words));

/** The hunt, and what its header says about its runs. Throws UsageError. */
export async function beginReal(flags: HuntFlags) {
  if ((flags.nodeCount ?? flags.keyCount) !== undefined)
    throw new UsageError("--node-count and --key-count go with --program", "use --nodes and --keys");
  const words = runOptionsOf({ ...flags, rate: flags.rate?.toString() });
  const hunt = await resumeReal(words);
  const load = { system: hunt.prepared.plan.system, settings: flags.set };
  return { hunt, words, load, load_words: argsOfOptions(words), build: hunt.build };
}

type Opened = { record: BatchRecord; work: HuntWork; hunt: RealHunt; leftMs: number };

export function performRealHunt(flags: HuntFlags, opened: Opened, terminal: Terminal): Promise<ExitCode> {
  const { record, work, hunt, leftMs } = opened;
  const { results, parallel, shrinkTime } = flags;
  const { plan, system } = hunt.prepared;
  const folder = join(record.folder.directory, "..", "..", "memory");
  // All hunts in one version of a system share their memory of crash points.
  const name = `${relative("", sourceOf(plan).file ?? plan.system)}-${system.version}`
    .replaceAll(/\W+/g, "-")
    .slice(-200);
  const words = { ...work.words, memory: join(folder, `${name}.json`) };
  const after = async ({ finds, stopped }: Summary): Promise<object> => {
    if (shrinkTime === undefined || finds === null || stopped === "interrupted") return {};
    const unaccepted = finds.filter(({ shrink }) => shrink !== undefined);
    const limits = { ...words, budget: shrinkTime / unaccepted.length, maxRuns: 200, repeats: 3, allowCode: true };
    const quiet = { ...terminal, document: () => undefined };
    for (const { directory } of unaccepted)
      await performShrink(directory ?? "", limits, quiet).catch((error) => terminal.err(messageOf(error)));
    return {};
  };
  return performMany(async () => {
    const runs = { work: { plans: [{}], words, cells: [cellOf(record.header, 0)] }, prepared: hunt.prepared, leftMs };
    const session = await sessionOf(
      { results, ...(parallel && { parallel: String(parallel) }) },
      record,
      runs,
      terminal,
    );
    return { ...session, runner: realHuntRunner(hunt, record, session.runner), after };
  }, terminal);
}
