// The members of an extension that `campaign/` reads.
import type { Experiment, Verdict } from "../checker/index.js";
import { installedExtensions } from "../common/index.js";
import type { HistoryEvent } from "../history/index.js";
import type { Plan, SystemWithParts } from "../run/index.js";
import type { PlanRunner } from "./batch/threads.js";
import type { RunSummary, SeenViolation } from "./batch/run-summary.js";
import type { Check } from "./repro/regressions/check.js";
import type { CiContext } from "./repro/regressions/cluster-runs.js";
import type { Meter } from "./repro/regressions/measures.js";
import type { DraftInput, Regression, RegressionDraft, RegressionKind } from "./repro/regressions/regressions.js";
import type { StoredRepro } from "./repro/repro.js";
import type { Find } from "./repro/trials/find.js";

export interface CampaignExtension {
  /** How the runs on the extension's backends are made in numbers, repeated and kept, if not as those on real nodes. */
  readonly mode?: Mode;
  /** How to repeat the experiments by which the extension's runs confirm their own violations. */
  readonly experiments?: ExperimentKind;
}

/** The content of a plan file. The fields that it lacks get their defaults. */
export type PlanFields = Readonly<Record<string, unknown>>;

/** What has come of one experiment in a run that was to repeat it. `why` is a sentence without its full stop. */
export type ExperimentOutcome =
  | { readonly kind: "failed"; readonly violation: SeenViolation }
  /** The experiment was carried out as often as a fix needs, and no subject has failed. */
  | { readonly kind: "passed"; readonly why: string }
  /** The experiment could not be carried out, so the run says nothing about its bug. */
  | { readonly kind: "missed"; readonly why: string };

/** A kind of the experiments of checker/common/experiment.ts. */
export interface ExperimentKind {
  /** The value of `Experiment.kind`, and of `kind` in `regression.json`. */
  readonly name: string;
  /** Set if each experiment needs a run of its own. By default, all those of one system share a run. */
  readonly repeatsAlone?: true;
  /** About how long such a run takes. `minos ci --budget` plans with that. Default: a minute. */
  readonly usualRunMs?: number;
  /** The plan of one run that repeats all these experiments on the system of `plan`. Throws UsageError for a damaged design. */
  planToRepeat(plan: Plan, designs: readonly Experiment["design"][]): PlanFields;
  /** What has come of this one of the designs in such a run. */
  outcomeOf(design: Experiment["design"], run: RunSummary): ExperimentOutcome;
  /** Whether the violation of an ordinary run is the bug that the experiment of `confirmed` provokes. */
  explains?(confirmed: SeenViolation, violation: SeenViolation): boolean;
  /** Present if experiments can confirm the failure of an ordinary run (repro/by-experiment.ts). */
  readonly confirmer?: Confirmer;
}

export interface Confirmer {
  /** What it does, in words that can follow "Minos tries to". */
  readonly task: string;
  /** Whether it is worth trying for a run with this failure. */
  suits(violation: SeenViolation): boolean;
  /** Whether the system of that run can take the experiments. Default: it can. */
  canTry?(find: Find): boolean;
  /** Makes runs with `run`, which resolves to null once the time is over. */
  confirm(find: Find, run: (plan: PlanFields) => Promise<RunSummary | null>): Promise<ConfirmingRuns>;
}

/** The runs whose experiments have always failed. */
export interface ConfirmingRuns {
  /** The run that repeats the failure of the find, or null if none does. */
  readonly ofFind: RunSummary | null;
  /** The runs that repeat further violations of the recorded run. */
  readonly others: readonly RunSummary[];
}

/**
 * A way to make many runs, and to repeat a failure. On real nodes, a failure comes again only now and then, so it is
 * counted (`modes.ts`). In virtual time, a seed repeats it exactly. `modeOf` finds the mode of a plan, and no command
 * asks which one that is.
 */
export interface Mode {
  /** Whether the runs on the backend `on` are of this mode. A loaded system may bring further backends. */
  takes(on: string, system?: SystemWithParts): boolean;
  /** Returns the function with which a worker thread runs plans on the system. `signal` ends a run early. */
  runnerOf(system: SystemWithParts, signal: AbortSignal): Promise<PlanRunner>;
  /** Present if a small file is enough to repeat a run exactly. */
  readonly replayFiles?: ReplayFiles;

  readonly regressionKinds: readonly RegressionKind[];
  /** Makes a regression of one of these kinds from a failed run. Throws UsageError if it would not detect its bug. */
  draftRegression(repro: StoredRepro, input: DraftInput): Promise<RegressionDraft>;
  /** How a performance regression measures the cost of a run. */
  readonly meter: Meter;
  /**
   * The checks that `minos ci` makes besides the regressions themselves. New seeds are derived from `commit`, which is
   * null outside of a repository.
   */
  furtherChecks?(
    regressions: readonly Regression[],
    commit: string | null,
    context: CiContext,
  ): Promise<readonly Check[]>;
}

/** A run that has ended, with its history in memory. */
export interface EndedRun {
  readonly plan: Plan;
  readonly run: { readonly events: readonly HistoryEvent[] };
  readonly verdict: Verdict;
}

export interface ReplayFiles {
  /** The content of the file from which `minos replay` repeats the run. */
  contentOf(run: EndedRun): object;
  /** Reads the file at `path`, or that of the regression there. Null for the folder of a run. Throws UsageError. */
  read(path: string): StoredRepro | null;
}

export const modesOfExtensions = (): readonly Mode[] =>
  installedExtensions<CampaignExtension>().flatMap(({ mode }) => mode ?? []);

export const experimentKinds = (): readonly ExperimentKind[] =>
  installedExtensions<CampaignExtension>().flatMap(({ experiments }) => experiments ?? []);

/** Undefined if this copy of Minos lacks the extension. */
export const experimentKindOf = (name: string): ExperimentKind | undefined =>
  experimentKinds().find((kind) => kind.name === name);
