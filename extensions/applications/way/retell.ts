// Tells the story of a violation anew if the run has tested an application.
import { filter, History } from "../../../history/index.js";
import { PackedHistory, sceneOf, type Story, type StorySources } from "../../../reports/index.js";
import { matrixIn } from "../cells/events.js";
import { describeFind } from "../cells/story.js";
import { effectsModel } from "../effects/checker.js";
import { effectsIn } from "../effects/submissions.js";
import { readTracedRequests } from "../requests/traced-requests.js";
import { oncePerPeriod } from "../schedule/schedule.js";
import { remarksOnBacklog } from "./busy-at-end.js";
import { withWayOfId } from "./follow.js";
import { isMissingEffect } from "./sentences.js";
import { withStoppedRequests } from "./stopped-requests.js";

/** Following an id takes a pass over all requests, so only this many violations after the first get a diagram. */
const maxFurtherFigures = 4;

/** Adds to a story what the page does not carry: the requests between services, and the calls to the outside service. */
export function withTraffic(story: Story, { run, logs, input }: StorySources): Story {
  const { verdict, events, faultKinds } = input;
  const [violation] = verdict.violations;
  const requests = readTracedRequests(input);
  const isAboutEffects = violation?.checker === effectsModel.checker.name;
  const isOfApplication = isAboutEffects || violation?.checker === oncePerPeriod.name || requests.length > 0;
  if (violation === undefined || !isOfApplication) return story;

  const history = events instanceof PackedHistory ? events.history : History.of([...events]);
  const operations = filter(history, ({ function: name }) => name === "submit" || name === "effects");
  const scene = sceneOf(run, violation, faultKinds);
  if (!isAboutEffects) return withStoppedRequests(story, scene, history, requests);

  const effects = effectsIn(operations, history.others);
  const told = withWayOfId(story, scene, logs, { effects, requests });
  const find = matrixIn(history.others)?.finds.find(({ site }) => site === violation.window?.site);
  if (find !== undefined) return { ...told, outcome: [...told.outcome, describeFind(find)] };

  // A backlog puts the loss itself in doubt, so it belongs to the outcome, which a confirmed find tells too.
  const ofBacklog = isMissingEffect(scene) ? remarksOnBacklog(effects, requests, history.others) : [];
  const furtherFigures = verdict.violations.slice(1, 1 + maxFurtherFigures).flatMap((further, position) => {
    if (further.checker !== violation.checker) return [];
    const { figure } = withWayOfId(story, sceneOf(run, further, faultKinds), logs, { effects, requests });
    return figure === null ? [] : { id: figure.id, content: figure.content, violation: position + 1 };
  });

  const outcome = [...told.outcome, ...ofBacklog];
  return withStoppedRequests({ ...told, outcome, furtherFigures }, scene, history, requests);
}
