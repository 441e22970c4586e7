// Decodes what a report shows, so that Node.js can tell the same story and show the same log as the page.
import { effectsIn, effectsModel } from "../checker/index.js";
import { filter, History } from "../history/index.js";
import { encodePayload, type StreamedReport } from "./encode-payload.js";
import { PackedHistory } from "./encoding/pack-events.js";
import { unpackSections } from "./encoding/pack-sections.js";
import type { LogTable } from "./logs/entries.js";
import { logTableOf } from "./logs/table.js";
import { decodeRun, type Run } from "./viewer/src/run.js";
import { storyOf, type Story } from "./story/story.js";
import { withWayOfId, type Traffic } from "./way/follow.js";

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
  const story = storyOf(run, logs);

  const traffic = trafficOf(input);
  return { run, logs, story: story === null || traffic === null ? story : withWayOfId(story, run, logs, traffic) };
}

/** Null unless the first violation is about effects. */
function trafficOf({ verdict, events, readRequests }: StreamedReport): Traffic | null {
  if (verdict.violations[0]?.checker !== effectsModel.checker.name) return null;

  const history = events instanceof PackedHistory ? events.history : History.of([...events]);
  const operations = filter(history, ({ function: name }) => name === "submit" || name === "effects");
  return { effects: effectsIn(operations, history.others), requests: readRequests?.() ?? [] };
}
