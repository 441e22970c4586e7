// The part of `minos replay` for the replay file that a simulated hunt has written. It has three ways:
//
// - Normally the run is simulated again and stored, and its history must be the recorded one, byte for byte.
// - The user edits a Maelstrom program between replays (`isEditedInPlace`), so its history may differ. If the violation
//   is gone then, the timing may just have been lucky. So the program passes only if it also passes variations of the
//   run, which have the same requests and faults with other timings. The recorded run of a program is called its case.
// - With --on local or docker, real nodes get the same faults several times, to count how often they fail too.
import { resolve } from "node:path";
import { Option, type Command } from "commander";
import {
  addUp,
  allRuns,
  countKinds,
  kindOfRun,
  oneByOne,
  repeat,
  seedsFrom,
  type RunKind,
  type StoredRepro,
} from "../../../campaign/index.js";
import {
  readReplayFile,
  replayFileAt,
  rerunOfReplay,
  runReplay,
  unpackPlan,
  withSource,
  type ReplayFile,
} from "./replay-file.js";
import { retryCase } from "./variations.js";
import { withWatchdog } from "../hunt/guard.js";
import { argsOfLoad } from "../hunt/hunt.js";
import { fromHere, UsageError, plural } from "../../../common/index.js";
import {
  assertFaultsSupported,
  combineExitCodes,
  exitCodeOf,
  exitCodes,
  quoted,
  readStoredHistory,
  type ExitCode,
  type Plan,
  type Run,
} from "../../../run/index.js";
import {
  assertNoCode,
  assertTerminates,
  buildOf,
  inRealTime,
  isModule,
  loadBuild,
  patchFileOf,
  sourceOf,
  storedTest,
  systemLabelOf,
} from "../../../plan/index.js";
import { historyHash, simulateAndJudge } from "../run/simulate-and-judge.js";
import {
  joinRepeated,
  numberOption,
  optionsFrom,
  performRun,
  folded,
  labelled,
  notesTo,
  printVerdict,
  refuseOptions,
  type ReplayOfMode,
  type SharedReplayFlags,
  type Terminal,
} from "../../../cli/index.js";
import { addTraceOptions, printTrace, type TraceOptions } from "../trace/command.js";
import type { Verdict } from "../../../checker/index.js";
import type { System } from "../../../cluster/index.js";
import { faultsOf } from "../../../nemesis/index.js";
import { realPlan } from "./real-plan.js";

interface ReplayFlags extends TraceOptions, SharedReplayFlags {
  readonly anyBuild?: boolean;
  readonly on: string;
  readonly runs: number;
  readonly rate?: number | "max";
  readonly program?: string;
  readonly trace?: boolean;
}

export const simulatedReplay: ReplayOfMode = {
  subject: "the replay file of a simulated hunt",
  addOptions,
  async perform(repro, command, terminal) {
    const flags = command.opts<ReplayFlags>();
    if (flags.on === "simulation") refuseOptions(command, ["runs", "rate", "context"], "in a simulation");
    else refuseOptions(command, ["trace", "context"], "on local processes or containers");
    if (flags.trace !== true) refuseOptions(command, ["from", "to", "node", "key", "all"], "without --trace");

    const replay = await withOptions(repro, flags);
    return flags.on === "simulation"
      ? simulateReplay(replay, flags, terminal)
      : replayOnRealCluster({ ...repro, ...replay }, flags, terminal);
  },
};

function addOptions(command: Command): void {
  command
    .addOption(
      new Option(
        "--on <backend>",
        "Where to run a replay file. With `local` or `docker`, Minos injects the recorded faults into real nodes several times, and reports how often the violation occurs.",
      )
        .choices(["simulation", "local", "docker"])
        .default("simulation"),
    )
    .addOption(
      numberOption(
        "--runs <n>",
        "With --on local or --on docker, how many times to try the replay file.",
        [1, 1000],
        5,
      ),
    )
    .addOption(
      new Option(
        "--rate <n>",
        "With --on local or --on docker, the number of operations per second. A higher rate makes the violation more likely.",
      ).argParser((rate) => optionsFrom({ rate }).rate_per_s),
    )
    .option(
      "--program <file>",
      "For the replay file of a Maelstrom program, test this program in place of the recorded one.",
    )
    .option(
      "--any-build",
      "Replay even if the system's code has changed since the file was written. A Maelstrom program does not need this option.",
    )
    .option(
      "--trace",
      "Also print the messages, writes and faults of the run, as `minos trace` does. With --json, each is one line of JSON before the result.",
    );
  addTraceOptions(command);
}

/** A replay file, with its plan and its system after the options have been applied to them. */
interface Replay {
  readonly path: string;
  readonly file: ReplayFile;
  readonly system: System;
  readonly plan: Plan;
}

/** Applies the options to a replay file and its plan, and loads its system. Throws UsageError. */
async function withOptions({ path }: StoredRepro, flags: ReplayFlags): Promise<Replay> {
  const filePath = replayFileAt(path);
  if (filePath === null)
    throw new UsageError(
      `${path} is not a replay file`,
      "to repeat a stored simulated run, give its plan.json to minos run --plan",
    );

  const stored = readReplayFile(filePath);
  const { isEditedInPlace } = sourceOf(stored.plan);

  // Code that the file names runs only with --allow-code. `commands` has the program that the user names with
  // --program, if any. That program replaces the file's code, so no permission is needed then.
  const { options, commands } = sourceOf(flags);
  if (commands.length > 0 && !isEditedInPlace)
    throw new UsageError(`--program: ${path} does not come from a Maelstrom program`, "leave --program out");
  if (isEditedInPlace && flags.on !== "simulation")
    throw new UsageError(
      "the replay file of a Maelstrom program can be repeated only in a simulation",
      inRealTime(stored.plan),
    );
  if (flags.allowCode !== true && commands.length === 0) assertNoCode(stored.plan, path);

  const file = withSource(stored, options);
  // The file may contain the patch of a mutant. The patch is written into the results folder, so that the plan of the
  // stored run can name it by a path.
  const recorded = { ...unpackPlan(file, resolve(flags.results, "hunt")), seed: flags.seed ?? file.plan.seed };
  const newSettings = optionsFrom({ set: flags.set }).settings;
  const plan =
    newSettings === undefined
      ? recorded
      : { ...recorded, settings: joinRepeated(newSettings, recorded.settings ?? undefined) };

  const system = await loadBuild(buildOf(plan), flags.on);
  const problem = system.refuses(plan.nodes, plan.replication);
  if (problem !== null) throw new UsageError(`${path}: ${problem}`);

  if (isEditedInPlace) return { path, file, system, plan: { ...plan, system: system.name, build: system.buildHash } };
  if (system.buildHash !== plan.build && flags.anyBuild !== true) {
    throw new UsageError(
      `the system has changed since ${path} was written: the file is for build ${plan.build ?? "none"}, and the current build is ${system.buildHash ?? "none"}`,
      "add --any-build to replay it anyway; the run may then differ from the recorded one",
    );
  }
  return { path, file, system, plan };
}

/**
 * The hash of a run's history, for comparison with the replay file. The header of a history names the build, a hash of
 * the system's code. Any edit of a Maelstrom program changes the build, even if the program behaves as before. So for a
 * program, the build of the recorded `plan` is put into the header first, and only the behaviour is compared.
 */
function historyHashOf({ directory }: Run, plan: Plan): string {
  const { isEditedInPlace } = sourceOf(plan);
  const { build } = plan;
  const { events } = readStoredHistory(directory);
  return historyHash(events.map((event) => (event.type === "header" && isEditedInPlace ? { ...event, build } : event)));
}

async function simulateReplay(replay: Replay, flags: ReplayFlags, terminal: Terminal): Promise<ExitCode> {
  const { path, file, plan, system } = replay;
  const observer = { ...notesTo(terminal), progress: () => undefined };
  const runAndStore = (planToRun: Plan) =>
    runReplay(path, { plan: planToRun, system, resultsFolder: flags.results, observer });
  await assertTerminates(plan);

  const first = await runAndStore(plan);
  const sha256 = historyHashOf(first, file.plan);
  const identical = sha256 === file.history_sha256;

  // With another build, setting or seed, a different history is expected.
  const isChanged = system.buildHash !== file.plan.build || (flags.set ?? flags.seed) !== undefined;
  const triesVariations = sourceOf(plan).isEditedInPlace === true && !identical;
  const sameness = identical ? "identical, byte for byte" : "NOT the history that was recorded";
  const { printed, exitCode, lines, next }: ReplayResult = triesVariations
    ? await judgeChanged(file, first, runAndStore, terminal)
    : { printed: first, exitCode: exitCodeOf(first.verdict), lines: folded("history", sameness) };

  const { verdict, directory } = printed;
  if (flags.trace === true) printTrace(directory, flags, terminal);
  // What the variations have shown is the result, and so comes before the verdict of one of their runs.
  if (triesVariations) for (const line of lines) terminal.out(line);
  // A program that has passed all variations gets only the line PASSED. The verdict of its one small run would add
  // nothing but warnings that the run has tested too little, so that verdict is not printed.
  if (!triesVariations || exitCode !== exitCodes.valid) printVerdict(verdict, terminal);
  if (!triesVariations) for (const line of lines) terminal.out(line);
  // A hunt draws a dozen settings for each run, which the report lists.
  const label = systemLabelOf({ ...plan, settings: undefined });
  for (const line of folded("system", label)) terminal.out(line);
  terminal.out(labelled("report", fromHere(directory.reportFile)));
  terminal.out(labelled("next", next ?? `minos trace ${quoted(fromHere(directory.path))}`));

  terminal.document({
    valid: verdict.valid,
    summary: verdict.summary,
    system: label,
    seed: printed.plan.seed,
    settings: file.plan.settings ?? null,
    build: system.buildHash,
    identical,
    ...(triesVariations ? { passed: exitCode === exitCodes.valid } : {}),
    history_sha256: printed === first ? sha256 : historyHashOf(printed, file.plan),
    counts: verdict.counts,
    violations: verdict.violations,
    unknown: verdict.unknown,
  });

  if (identical || isChanged) return exitCode;
  // Nothing that Minos can see was changed, and yet the history differs. So the user is warned, and the replay cannot
  // pass. Only a Maelstrom program keeps its exit code, which rests on the variations and not on an identical history.
  terminal.err(whyDifferent(file));
  return triesVariations ? exitCode : combineExitCodes([exitCode, exitCodes.unknown]);
}

/** Guesses why an unchanged build gave another history. The build's hash does not cover imports, Node.js or Minos. */
function whyDifferent({ plan, node = process.version }: ReplayFile): string {
  if (node !== process.version)
    return `the history differs; Node.js ${node} made the file, and this is ${process.version}`;
  if (sourceOf(plan).isEditedInPlace)
    return `the history differs: a package that ${plan.system} imports has changed, or another version of Minos made the case`;
  return isModule(plan.system) || patchFileOf(plan) !== null
    ? "the system is not deterministic, a file that it imports has changed, or another version of Minos made the file"
    : "another version of Minos made the file, or it was edited; if neither is true, report a bug of Minos";
}

interface ReplayResult {
  /** The run to print. */
  readonly printed: Run;
  readonly exitCode: ExitCode;
  /** What the replay has shown beyond the verdict of that run. */
  readonly lines: readonly string[];
  /** The next command, if that is not the one that shows the trace. */
  readonly next?: string;
}

/**
 * Decides whether a program's violation is gone, when its history differs from the recorded one. That is usually
 * because the user has edited the program. `first` is the program's run of the recorded plan, and `runAndStore` makes
 * and stores another run.
 */
async function judgeChanged(
  file: ReplayFile,
  first: Run,
  runAndStore: (plan: Plan) => Promise<Run>,
  terminal: Terminal,
): Promise<ReplayResult> {
  const { plan, verdict } = first;
  const failing = (printed: Run, description: string): ReplayResult => ({
    printed,
    exitCode: exitCodes.violation,
    lines: folded("NOT FIXED", `${plan.system} ${description}`),
  });
  if (verdict.valid === false) return failing(first, "still fails this case");

  terminal.err("the recorded timing shows no violation; trying variations of it");
  // `withWatchdog` makes the runs in a worker thread, which is stopped if the program loops forever.
  const retried = await withWatchdog((tryRun) => retryCase({ ...file, plan }, tryRun));
  if (retried.kind === "violated") {
    const description = retried.isWithoutFaults
      ? "fails a run without faults"
      : `fails this case with another timing: --seed ${retried.plan.seed}`;
    return failing(await runAndStore(retried.plan), description);
  }

  if (retried.kind !== "passed")
    return { printed: first, exitCode: exitCodes.unknown, lines: folded("UNKNOWN", retried.why) };
  const args = file.hunt === undefined ? ["--program", plan.system] : argsOfLoad(file.hunt, "store");
  const next = `minos hunt ${args.map((arg) => quoted(arg)).join(" ")}`;
  return { printed: first, exitCode: exitCodes.valid, lines: folded("PASSED", retried.why), next };
}

/** minos replay FILE --on local|docker: counts how often a real cluster reproduces a simulated run. */
async function replayOnRealCluster(
  { path, plan, signature, summary, classes, system }: StoredRepro & { readonly system: System },
  options: { readonly on: string; readonly runs: number; readonly rate?: number | "max"; readonly results: string },
  terminal: Terminal,
): Promise<ExitCode> {
  const { on, runs: repeats, rate: ratePerS = null, results } = options;

  // The run is first simulated, to learn when its faults took effect. The plan for the real nodes repeats those faults.
  const simulated = await simulateAndJudge(plan, system);
  const real = realPlan(plan, simulated.run.events, { on, ratePerS });
  await assertFaultsSupported(storedTest(real, system));

  terminal.err(
    `${plural(plan.nodes, "node")} on ${on}, ${plural(faultsOf(real.nemesis).length, "fault")} in ${plan.time_limit_ms / 1000} s, ${plural(repeats, "try", "tries")} of ${summary}`,
  );

  const runs: { readonly seed: number; readonly valid: Verdict["valid"]; readonly report: string }[] = [];
  const kinds: RunKind[] = [];
  const rerun = `${rerunOfReplay(path, plan)} --on ${on}`;
  const runner = oneByOne(async (planToRun, seed) => {
    const beganMs = performance.now();
    const prepared = { ...storedTest({ ...planToRun, seed }, system), provenance: {}, rerun };
    const { verdict, directory, interrupted } = await performRun(prepared, results, terminal);
    if (interrupted) return null;
    kinds.push(kindOfRun(verdict));
    runs.push({ seed, valid: verdict.valid, report: directory.reportFile });
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
    terminal.err(`try ${runs.length} of ${repeats}, ${seconds} s: ${verdict.summary}`);
    return verdict;
  });

  // A try has `reproduced` the failure if one of its violations matches the `signature` of the recorded one.
  const tally = await repeat({ plan: real, signature }, { runner, seeds: seedsFrom(plan.seed, { count: repeats }) });
  const rate = { tries: allRuns(tally), reproduced: tally.reproduced, others: tally.other, unknown: tally.unknown };
  terminal.out(
    `reproduced ${rate.reproduced} of ${rate.tries} on ${on}` +
      (rate.others > 0 ? `, ${rate.others} with another failure` : "") +
      (rate.unknown > 0 ? `, ${rate.unknown} unknown` : ""),
  );

  const label = systemLabelOf({ ...plan, settings: undefined });
  for (const line of folded("system", label)) terminal.out(line);
  for (const { report, valid } of runs) if (valid === false) terminal.out(labelled("report", fromHere(report)));
  terminal.document({ replay: path, system: label, on, classes, ...rate, runs });
  const valid = addUp(countKinds(kinds), { hasEnoughClean: tally.clean > 0, isCutShort: runs.length < repeats });
  return exitCodeOf({ valid });
}
