// Decodes what a report shows, so that Node.js can tell the same story and show the same log as the page.
import { encodePayload, type StreamedReport } from "./encode-payload.js";
import { unpackSections } from "./encoding/pack-sections.js";
import type { LogTable } from "./logs/entries.js";
import { logTableOf } from "./logs/table.js";
import { decodeRun, type Run } from "./viewer/src/run.js";
import { readConfirmation } from "./story/confirmation.js";
import { storyOf, type Story } from "./story/story.js";
import { installedExtensions } from "../common/index.js";
import type { ReportsExtension } from "./extension.js";

export interface DecodedReport {
  readonly run: Run;
  readonly logs: LogTable;
  /** Null if the run has no violation. */
  readonly story: Story | null;
}

/** Encodes a report's input and decodes it again. `payload` saves the first step, if the caller has done it already. */
export function decodeReport(input: StreamedReport, payload = encodePayload(input)): DecodedReport {
  const run = decodeRun(unpackSections(payload));
  const logs = logTableOf(input.logs ?? []);
  const story = storyOf(run, logs, input.faultKinds);
  if (story === null) return { run, logs, story };

  const retellings = installedExtensions<ReportsExtension>().flatMap(({ retell }) => retell ?? []);
  const retold = retellings.reduce((told, retell) => retell(told, { run, logs, input }), story);
  return { run, logs, story: { ...retold, confirmation: readConfirmation(input) } };
}
