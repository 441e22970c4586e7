// What a campaign needs of a self-test (run/prepare/self-test.ts). Its runs follow the campaign's own, are not counted
// with them, and have a summary of their own, without which the campaign is not valid.
import { installedExtensions } from "../common/index.js";
import type { PreparedRun } from "../plan/index.js";
import type { ScoreTable } from "../reports/index.js";
import { refuseSelfTest, type ExitCode, type SelfTest } from "../run/index.js";
import type { RunSummary } from "./batch/run-summary.js";
import type { Cell } from "./record/header.js";
import type { SummaryLine } from "./views/summary-line.js";

/** A way to falsify answers that suits no workload of the campaign. */
export interface NotApplicable {
  readonly canary: string;
  readonly why: string;
}

/** `Stored` is the field `canary` of the campaign's summary, which only the extension reads. */
export interface CampaignSelfTest<Stored extends object = object> extends SelfTest {
  /** The runs to add. Each is one of `cells`, with the name of a way to falsify. */
  runsFor(
    cells: readonly Cell[],
    prepared: Pick<PreparedRun, "plan" | "system">,
  ): { readonly cells: readonly Cell[]; readonly notApplicable: readonly NotApplicable[] };
  /** Whether another attempt of this run would tell nothing new. */
  isFinal(name: string, result: RunSummary): boolean;
  /** The result of a run that was not made is null. */
  summarise(
    runs: readonly { readonly name: string; readonly result: RunSummary | null }[],
    notApplicable: readonly NotApplicable[],
  ): Stored;
  conclude(summary: Stored): SelfTestConclusion;
}

export interface SelfTestConclusion {
  /** The campaign's exit code is never better than this one. */
  readonly exitCode: ExitCode;
  /** The terminal's lines about violations that no falsified answer explains. */
  readonly findLines: readonly SummaryLine[];
  /** The terminal's lines about what the checkers have noticed. */
  readonly lines: readonly SummaryLine[];
  readonly table: ScoreTable;
}

/** Throws UsageError if no extension brings a self-test. */
export const campaignSelfTest = (): CampaignSelfTest =>
  installedExtensions<{ readonly selfTest: CampaignSelfTest }>().flatMap(({ selfTest }) => selfTest ?? [])[0] ??
  refuseSelfTest();

/** What follows from the field `canary` of a summary. Null if the campaign has no self-test. */
export const conclusionOfSelfTest = (summary: object | null): SelfTestConclusion | null =>
  summary === null ? null : campaignSelfTest().conclude(summary);
