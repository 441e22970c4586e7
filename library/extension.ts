// The entry `minos-suite/extension`: the type of an extension, and all that an extension may use of the base.
import type { CampaignSelfTest } from "../campaign/index.js";
import type { CliExtension } from "../cli/index.js";
import type { ClusterExtension } from "../cluster/index.js";
import type { NamedExtension } from "../common/index.js";
import type { NemesisExtension } from "../nemesis/index.js";
import type { PlanExtension } from "../plan/index.js";
import type { RunExtension } from "../run/index.js";
import type { WorkloadsExtension } from "../workloads/index.js";
import type { CheckerExtension } from "../checker/index.js";
import type { HistoryExtension } from "../history/index.js";
import type { ReportsExtension } from "../reports/index.js";
import type { JudgeExtension } from "../run/index.js";

/**
 * A feature of Minos. Each member is optional, and adds rows to a table of the base. The folder that reads a member
 * declares and explains it, in its `extension.ts`.
 */
export interface Extension
  extends
    NamedExtension,
    HistoryExtension,
    CheckerExtension,
    ClusterExtension,
    WorkloadsExtension,
    NemesisExtension,
    ReportsExtension,
    JudgeExtension,
    RunExtension,
    PlanExtension,
    CliExtension {
  /** The names of the other extensions whose code this one imports. */
  readonly needs?: readonly string[];
  /** Falsifies answers, to show that a test can fail. Both `run/` and `campaign/` read it, in their `self-test.ts`. */
  readonly selfTest?: CampaignSelfTest;
}
