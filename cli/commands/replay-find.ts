// minos replay for the folder of a run on real nodes. campaign/repro/trials/ repeats the find, and this file says what
// came of that: the failure is still there, it is gone with a stated confidence, or nothing is known yet.
import type { Command } from "commander";
import {
  describeRate,
  percentAtLeast,
  countTrials,
  describeLacking,
  experimentsIn,
  inProcesses,
  readFind,
  replayFind,
  SetupWarnings,
  type Find,
  type Replayed,
  type StoredRepro,
} from "../../campaign/index.js";
import { fromHere, formatDuration, plural } from "../../common/index.js";
import { commandOnFile, assertNoCode, huntCommandOf, systemLabelOf } from "../../plan/index.js";
import { exitCodeOf, exitCodes, type ExitCode, type Plan } from "../../run/index.js";
import { interruptible } from "../interrupt.js";
import { folded, labelled } from "../labelled.js";
import { showRepeats } from "../repeat-text.js";
import { joinRepeated, optionsFrom } from "../run-options.js";
import type { Terminal } from "../terminal.js";
import type { ReplayOfMode } from "../extension.js";
import { durationOption, findOption } from "../options.js";
import { printReplayOfExperiments } from "./replay-experiments.js";
import type { SharedReplayFlags } from "./replay.js";
import { refuseOptions } from "../unused-options.js";

interface ReplayFindFlags extends SharedReplayFlags {
  /** In milliseconds. */
  readonly budget: number;
  readonly systemVersion?: string;
  readonly find?: number;
}

export const realReplay: ReplayOfMode = {
  subject: "the folder of a run on real nodes",
  addOptions(command) {
    command
      .addOption(
        durationOption("--budget <duration>", "For a run on real nodes, start no new repeat after this time.", "10m"),
      )
      .addOption(findOption())
      .option(
        "--system-version <version>",
        "For a run on real nodes, test this version of the system, such as one that has the fix.",
      );
  },
  perform: replayOnRealNodes,
};

/** The exit code is 1 if a run has a violation, 0 if the bug is gone with 95 % confidence, and otherwise 2. */
async function replayOnRealNodes(repro: StoredRepro, command: Command, terminal: Terminal) {
  const flags = command.opts<ReplayFindFlags>();
  if (flags.allowCode !== true) assertNoCode(repro.plan, repro.path);
  const plan = withChanges(repro.plan, flags);
  const experiments = experimentsIn(repro, flags.find);
  if (experiments.length > 0) {
    refuseOptions(command, ["budget"], "on a confirmed experiment, which one run repeats");
    return printReplayOfExperiments({ path: repro.path, plan, experiments, resultsFolder: flags.results }, terminal);
  }

  const find = await readFind({ ...repro, plan });
  for (const line of folded("recorded", find.summary)) terminal.err(line);

  const { budget: budgetMs, results: resultsFolder } = flags;
  const warnings = new SetupWarnings();
  const replayed = await interruptible(terminal, "ending this run, and keeping the earlier ones", (signal) => {
    const run = inProcesses(find, { executable: process.argv[1], signal, args: ["--results", resultsFolder] });
    return showRepeats(terminal, (observer) =>
      warnings.gather(() => replayFind(find, { ...observer, budgetMs, resultsFolder, signal, run })),
    );
  });

  for (const line of replayedLines(replayed, { ...find, folder: repro.path }, warnings.list())) terminal.out(line);
  const exitCode = exitCodeOf(replayed);
  terminal.document({ ...documentOf(replayed, find, exitCode), setup_warnings: warnings.list() });
  return exitCode;
}

function withChanges(plan: Plan, { systemVersion, set, seed = plan.seed }: ReplayFindFlags): Plan {
  const { settings, system_version: version } = optionsFrom({ set, systemVersion });
  return {
    ...plan,
    seed,
    ...(version !== undefined && { system_version: version }),
    ...(settings !== undefined && { settings: joinRepeated(settings, plan.settings ?? undefined) }),
  };
}

const trialsOf = ({ attempts }: Replayed): number => attempts.reduce((sum, { trials }) => sum + trials.length, 0);

export function replayedLines(
  replayed: Replayed,
  find: Pick<Find, "folder" | "plan" | "symptom">,
  warnings: readonly string[] = [],
): readonly string[] {
  const { violated, withBug, attempts, end } = replayed;
  const tookMs = attempts.reduce((sum, attempt) => sum + attempt.tookMs, 0);
  const unknownRuns = attempts.filter((attempt) => attempt.end === "unknown" || attempt.end === "suspect").length;
  const notCounted = unknownRuns === 0 ? "" : `, of which ${unknownRuns} had no verdict`;
  const ending = end === "interrupted" && violated === null ? "; interrupted: the same command goes on from here" : "";

  const { lines, next } = answerOf(replayed, find);

  return [
    ...lines,
    ...(withBug === null ? [] : folded("with the bug", `it has failed in ${describeRate(withBug)}`)),
    ...warnings.flatMap((warning) => folded("warning", warning)),
    ...folded("system", systemLabelOf(find.plan)),
    ...folded("stats", `${plural(attempts.length, "run")}, together ${formatDuration(tookMs)}${notCounted}${ending}`),
    ...(violated?.report == null ? [] : [labelled("report", fromHere(violated.report))]),
    ...(next === undefined ? [] : [labelled("next", next)]),
  ];
}

/** What has come of the repeats, and the command that follows from that, if there is one. */
function answerOf(
  replayed: Replayed,
  { folder, plan, symptom }: Pick<Find, "folder" | "plan" | "symptom">,
): { readonly lines: readonly string[]; readonly next?: string } {
  const { violated, counted, confidence, withBug } = replayed;
  if (violated?.symptom != null) {
    const shown = violated.symptom.class;
    const change = shown === symptom.class ? "" : ` The recorded run showed it as ${symptom.class}.`;
    const text = `The failure came again in 1 of ${plural(trialsOf(replayed), "trial")}: ${shown}.${change}`;
    return { lines: folded("REPRODUCED", text) };
  }
  if (violated !== null)
    return { lines: folded("VIOLATION", `The failure did not come again, but another one did. ${violated.summary}`) };

  const suspects = replayed.attempts.filter(({ end }) => end === "suspect");
  const [suspect] = suspects;
  if (suspect !== undefined) {
    const share = `${suspects.length} of ${plural(replayed.attempts.length, "run")}`;
    const text = `The failure did not come again, but ${share} may have hidden it. ${suspect.summary}`;
    const report = suspect.report === null ? [] : [labelled("report", fromHere(suspect.report))];
    return { lines: [...folded("UNKNOWN", text), ...report] };
  }

  const clean = `${plural(counted.trials, "clean trial")} in ${plural(counted.clusters, "cluster")}`;
  const shrink = commandOnFile("minos shrink", fromHere(folder), plan);
  if (confidence === null) {
    const text = `The failure did not come in ${clean}. That proves little, because nobody has measured how often it comes.`;
    const advice = "Measure that by shrinking the run, with a build of the system that has the bug.";
    return { lines: [...folded("UNKNOWN", text), ...folded("advice", advice)], next: shrink };
  }
  if (replayed.valid === true) {
    const text = `The bug is gone with ${percentAtLeast(confidence)} confidence, after ${clean}.`;
    return { lines: folded("FIXED", text), next: huntCommandOf(plan) };
  }

  if (replayed.doubt !== null)
    return { lines: folded("UNKNOWN", `The failure did not come in ${clean}, but ${replayed.doubt}.`) };

  const idleTrials = trialsOf(replayed) - counted.trials;
  const effects = withBug?.effects ?? [];
  const lacksEffects = countTrials(replayed.attempts, []).trials > counted.trials;
  const reason = lacksEffects ? describeLacking(replayed.attempts, effects) : "they had no verdict";
  const idle = idleTrials <= 0 ? "" : ` ${idleTrials} more do not count, because ${reason}.`;
  const text = `After ${clean}, the bug is gone with only ${percentAtLeast(confidence)} confidence.${idle}`;
  const advice = "Raise --budget, or make the failure frequent by shrinking the run, with a build that has the bug.";
  return { lines: [...folded("UNKNOWN", text), ...folded("advice", advice)], next: shrink };
}

function documentOf(replayed: Replayed, find: Find, exitCode: ExitCode): object {
  const { violated, counted, withBug, confidence, attempts, end } = replayed;
  return {
    run: find.folder,
    system: systemLabelOf(find.plan),
    end,
    reproduced: violated?.end === "failed",
    fixed: exitCode === exitCodes.valid,
    confidence,
    runs: attempts.length,
    trials: trialsOf(replayed),
    counted,
    with_bug: withBug,
    symptom: violated?.symptom ?? null,
    report: violated?.report ?? null,
  };
}
