// Puts the finds of the cells into a verdict. The checker of effects has judged each id, so a find only chooses which of
// those violations is shown, and adds its experiment.
import { groupBy, maxShown, unknownReason, type UnknownReason, type Violation } from "../../../checker/index.js";
import type { IdFailure, IdVerdicts } from "../effects/checker.js";
import type { CellFind, Matrix } from "./events.js";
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

/**
 * One violation for each find, with the confirmed ones first. A hit also harms other ids now and then, so a further
 * violation is listed only if no find has its class. `doubts` are the checker's reasons for an unknown verdict.
 */
export function withFindsOfCells(matrix: Matrix | undefined, verdicts: IdVerdicts, doubts: readonly UnknownReason[]) {
  const { finds = [], results = [] } = matrix ?? {};
  const ofFinds = finds
    .toSorted((first, second) => Number(second.is_confirmed) - Number(first.is_confirmed))
    .flatMap((find) => failureOf(find, verdicts));

  const sortOf = ({ symptom }: IdFailure): string => `${symptom.class} ${symptom.is_suspect}`;
  const others = failuresAmong(verdicts.keys(), verdicts).filter(
    (failure) => !ofFinds.some((ofFind) => sortOf(ofFind) === sortOf(failure)),
  );
  const shown = [...ofFinds, ...[...groupBy(others, sortOf).values()].flatMap((alike) => alike.slice(0, maxShown))];

  const violations: Violation[] = shown.flatMap(({ doubt, explain }) => (doubt === undefined ? explain() : []));
  const suspects = shown.flatMap(({ doubt, explain }) =>
    doubt === undefined ? [] : { ...doubt, suspected: explain() },
  );
  const hasHit = results.some(({ outcome }) => outcome !== "not-tested");
  const unknown = [
    ...doubts.filter(({ suspected }) => suspected === undefined),
    ...suspects,
    ...(hasHit ? [] : [noHitReason]),
  ];
  return { violations, unknown };
}
