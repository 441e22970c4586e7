// Decodes what a report shows, so that Node.js can tell the same story and show the same log as the page.
import { effectsIn } from "../extensions/applications/effects/submissions.js";
import { effectsModel } from "../extensions/applications/effects/checker.js";
import { oncePerPeriod } from "../extensions/applications/schedule/schedule.js";
import { filter, History } from "../history/index.js";
import { encodePayload, type StreamedReport } from "./encode-payload.js";
import { PackedHistory } from "./encoding/pack-events.js";
import { unpackSections } from "./encoding/pack-sections.js";
import type { LogTable } from "./logs/entries.js";
import { logTableOf } from "./logs/table.js";
import { decodeRun, type Run } from "./viewer/src/run.js";
import { sceneOf } from "./story/scene.js";
import { withStoppedRequests } from "../extensions/applications/way/stopped-requests.js";
import { storyOf, type Story } from "./story/story.js";
import { withWayOfId } from "../extensions/applications/way/follow.js";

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

  return { run, logs, story: story && withTraffic(story, run, logs, input) };
}

/** Adds to a story what the page does not carry: the requests between services, and the calls to the outside service. */
function withTraffic(story: Story, run: Run, logs: LogTable, input: StreamedReport): Story {
  const { verdict, events, faultKinds, readRequests } = input;
  const [violation] = verdict.violations;
  const requests = readRequests?.() ?? [];
  const isAboutEffects = violation?.checker === effectsModel.checker.name;
  const isOfApplication = isAboutEffects || violation?.checker === oncePerPeriod.name || requests.length > 0;
  if (violation === undefined || !isOfApplication) return story;

  const history = events instanceof PackedHistory ? events.history : History.of([...events]);
  const operations = filter(history, ({ function: name }) => name === "submit" || name === "effects");
  const scene = sceneOf(run, violation, faultKinds);
  const told = isAboutEffects
    ? withWayOfId(story, scene, logs, { effects: effectsIn(operations, history.others), requests })
    : story;
  return withStoppedRequests(told, scene, history, requests);
}
