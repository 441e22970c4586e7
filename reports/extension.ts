// The members of an extension that `reports/` reads.
import type { Verdict } from "../checker/index.js";
import type { HistoryEvent } from "../history/index.js";
import type { StreamedReport } from "./encode-payload.js";
import type { OperationEvents } from "./encoding/columns.js";
import type { FaultRecord, GroupRecord, PanelText } from "./payload.js";
import type { LogTable } from "./logs/entries.js";
import type { Story } from "./story/story.js";
import type { Run } from "./viewer/src/run.js";
import type { Drawn } from "./picture/core.js";

export interface ReportsExtension {
  /** The extension's own sections of a report. */
  readonly panels?: readonly Panel<unknown>[];
  /** Changes the story of the first violation, or returns it as it is. */
  readonly retell?: (story: Story, sources: StorySources) => Story;
}

/**
 * A section of a report. Its content is made in Node.js, and travels to the page as JSON. The page shows a `PanelText` by
 * itself. Any other content needs a component under the panel's id in the extension's `viewer/index.tsx`.
 */
export interface Panel<Content = PanelText> {
  /** The id of the section's element, to which the navigation links. */
  readonly id: string;
  readonly title: string;
  /** What the panel shows of this run, or null if the report does not need the panel. */
  contentOf(run: PanelInput): Content | null;
  /** Whether the panel explains this verdict, so that it comes before the timeline. Default: it follows the latencies. */
  explains?(verdict: Verdict): boolean;
  /** The panel's parts of the picture of a run, from top to bottom. Each returns null if this run does not need it. */
  readonly drawings?: readonly ((input: DrawingInput) => Drawn | null)[];
}

export interface DrawingInput {
  readonly verdict: Verdict;
  readonly operations: readonly OperationEvents[];
  /** Where the drawing begins, and how wide the picture is, in pixels. */
  readonly top: number;
  readonly width: number;
}

/** What a panel may know of a run. */
export interface PanelInput extends StreamedReport {
  /** The events of the history that belong to no operation. */
  readonly others: readonly HistoryEvent[];
  /** All operations if the run has a trace. Otherwise the list is empty, because there may be millions. */
  readonly operations: readonly OperationEvents[];
  readonly faults: readonly FaultRecord[];
  readonly groups: readonly GroupRecord[];
}

/** What a story is told from. */
export interface StorySources {
  /** The run as the page gets it. */
  readonly run: Run;
  readonly logs: LogTable;
  readonly input: StreamedReport;
}
