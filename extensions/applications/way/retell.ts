// Tells the story of a violation anew if the run has tested an application.
import type { Violation } from "../../../checker/index.js";
import { sceneOf, type Story, type StorySources } from "../../../reports/index.js";
import { matrixIn, positionOfCell, type CellFind, type Matrix } from "../cells/events.js";
import { describeFind } from "../cells/story.js";
import { effectsModel } from "../effects/checker.js";
import { readTracedRequests } from "../requests/traced-requests.js";
import { oncePerPeriod } from "../schedule/schedule.js";
import { remarksOnBacklog } from "./busy-at-end.js";
import { figureOf, waysOf } from "./figure.js";
import { withWayOfId } from "./follow.js";
import { isMissingEffect } from "./sentences.js";
import { withStoppedRequests } from "./stopped-requests.js";
import { trafficOf, wholeHistoryOf } from "./traffic.js";

/** Following an id takes a pass over all requests, so beside the finds of cells, only this many further violations get a diagram. */
const maxFurtherFigures = 4;

/** Adds to a story what the page does not carry: the requests between services, and the calls to the outside service. */
export function withTraffic(story: Story, { run, logs, input }: StorySources): Story {
  const { verdict, faultKinds } = input;
  const [violation] = verdict.violations;
  const requests = readTracedRequests(input);
  const isAboutEffects = violation?.checker === effectsModel.checker.name;
  const isOfApplication = isAboutEffects || violation?.checker === oncePerPeriod.name || requests.length > 0;
  if (violation === undefined || !isOfApplication) return story;

  const history = wholeHistoryOf(input);
  const scene = sceneOf(run, violation, faultKinds);
  if (!isAboutEffects) return withStoppedRequests(story, scene, history, requests);

  const traffic = trafficOf(history, requests);
  const matrix = matrixIn(history.others);
  const findOf = ({ window }: Violation) => matrix?.finds.find(({ site }) => site === window?.site);
  const tell = (shown: Violation): Story => {
    const find = findOf(shown);
    const told = withWayOfId(story, sceneOf(run, shown, faultKinds), logs, { ...traffic, variant: find?.cell.variant });
    return matrix === undefined || find === undefined ? told : asExperiment(told, find, matrix);
  };

  const furtherFigures = verdict.violations.flatMap((further, index) => {
    const isWorthIt = index <= maxFurtherFigures || findOf(further) !== undefined;
    if (index === 0 || further.checker !== violation.checker || !isWorthIt) return [];
    const { figure } = tell(further);
    return figure === null ? [] : { id: figure.id, content: figure.content, violation: index };
  });
  const told = { ...tell(violation), furtherFigures };
  if (findOf(violation) !== undefined) return told;

  // A backlog puts the loss itself in doubt, so it belongs to the outcome, which a confirmed find tells too.
  const ofBacklog = isMissingEffect(scene) ? remarksOnBacklog(traffic.effects, requests, history.others) : [];
  return withStoppedRequests({ ...told, outcome: [...told.outcome, ...ofBacklog] }, scene, history, requests);
}

/** The experiment leads the story of a find, and its id follows as an example. */
function asExperiment(told: Story, find: CellFind, matrix: Matrix): Story {
  const ways = waysOf(told);
  return {
    ...told,
    outcome: [describeFind(find), ...told.outcome],
    figure: ways === null ? told.figure : figureOf({ ...ways, cell: positionOfCell(matrix, find.cell) }),
  };
}
