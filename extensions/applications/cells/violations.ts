// Puts the finds of the cells into a verdict. The checker of effects has judged each id, so a find only chooses which of
// those violations is shown, and adds its experiment.
import { maxShown, unknownReason, type UnknownReason, type Violation } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import type { IdFailure, IdVerdicts } from "../effects/checker.js";
import { isOnlyFirstDepth, matrixIn, type CellFind } from "./events.js";
import { describeFind, stepsOfExperiment } from "./story.js";

/** The `kind` of the experiments that are cells. */
export const experimentKind = "cell";

const failuresAmong = (ids: Iterable<number | string>, verdicts: IdVerdicts): readonly IdFailure[] =>
  Array.from(ids, (id) => verdicts.get(String(id))).filter((verdict) => typeof verdict === "object");

/** The failure of the find's first id, told as the experiment. */
function failureOf(find: CellFind, verdicts: IdVerdicts): readonly IdFailure[] {
  const { story, site, symptom, cell, failures, repeats, window: steps } = find;
  const failure = failuresAmong(find.ids, verdicts).find((ofId) => ofId.symptom.class === symptom.class);
  if (failure === undefined) return [];

  const violation = failure.explain();
  const window = violation.window && { ...violation.window, site, requests: steps.map(({ kind }) => kind) };
  const experiment = {
    kind: experimentKind,
    design: cell,
    title: story,
    steps: stepsOfExperiment(symptom, cell),
    measured: { failures, trials: repeats },
  };
  const message = `${describeFind(find)} ${violation.message}`;
  const told = { ...violation, message, ...(window && { window }), ...(find.is_confirmed && { experiment }) };
  return [{ ...failure, explain: () => told }];
}

const noHitReason: UnknownReason = {
  ...unknownReason("no-observation", "no hit of a cell has landed, so no step of an id was tested"),
  advice:
    "read the run's notes; Minos must see the requests of an id, and a healthy id must have its effect (docs/applications.md#the-matrix)",
};

/** The later depths take whatever time is left. But a run of the first depth alone stands for all steps, as on a pull request. */
function whyUntested(events: readonly HistoryEvent[]): readonly UnknownReason[] {
  const { results = [] } = matrixIn(events) ?? {};
  const testedCount = results.filter(({ outcome }) => outcome !== "not-tested").length;
  if (testedCount === 0) return [noHitReason];
  if (!isOnlyFirstDepth(events) || 2 * testedCount >= results.length) return [];

  const message = `only ${testedCount} of the ${results.length} cells of the first depth were tested`;
  const advice =
    "give the run more time, or shorten its waits with the client's function settled or a shorter recovery bound (docs/applications.md#the-matrix)";
  return [{ ...unknownReason("no-observation", message), advice }];
}

/** A warning that names the failed ids which the verdict does not list, and which belong to no find. */
function warningsOfUnlisted(
  finds: readonly CellFind[],
  verdicts: IdVerdicts,
  isUnlisted: (failure: IdFailure) => boolean,
): readonly string[] {
  const covered = new Set(finds.flatMap(({ ids }) => ids.map(String)));
  const ids = [...verdicts].flatMap(([id, verdict]) =>
    verdict !== "undecided" && isUnlisted(verdict) && !covered.has(id) ? id : [],
  );
  if (ids.length === 0) return [];
  return [
    `${plural(ids.length, "further id")}, such as ${ids[0]}, failed like a find without belonging to one; its hits may have harmed them, or another bug may show once it is fixed`,
  ];
}

/**
 * One violation for each find, with the confirmed ones first. A hit also harms other ids now and then, so a further
 * violation is listed only if no find has its class. `doubts` are the checker's reasons for an unknown verdict.
 */
export function withFindsOfCells(
  events: readonly HistoryEvent[],
  verdicts: IdVerdicts,
  doubts: readonly UnknownReason[],
) {
  const { finds = [] } = matrixIn(events) ?? {};
  const ofFinds = finds
    .toSorted((first, second) => Number(second.is_confirmed) - Number(first.is_confirmed))
    .flatMap((find) => failureOf(find, verdicts));

  const sortOf = ({ symptom }: IdFailure): string => `${symptom.class} ${symptom.is_suspect}`;
  const isLikeFind = (failure: IdFailure): boolean => ofFinds.some((ofFind) => sortOf(ofFind) === sortOf(failure));
  const others = failuresAmong(verdicts.keys(), verdicts).filter((failure) => !isLikeFind(failure));
  const shown = [...ofFinds, ...[...Map.groupBy(others, sortOf).values()].flatMap((alike) => alike.slice(0, maxShown))];

  const violations: Violation[] = shown.flatMap(({ doubt, explain }) => (doubt === undefined ? explain() : []));
  const suspects = shown.flatMap(({ doubt, explain }) =>
    doubt === undefined ? [] : { ...doubt, suspected: explain() },
  );
  const unknown = [...doubts.filter(({ suspected }) => suspected === undefined), ...suspects, ...whyUntested(events)];
  return { violations, unknown, warnings: warningsOfUnlisted(finds, verdicts, isLikeFind) };
}
