// The section of a report that shows the matrix. Each outcome, window and count in it is one that the run has recorded.
import type { Verdict } from "../../../../checker/index.js";
import type { Panel, PanelInput } from "../../../../reports/index.js";
import { readTracedRequests } from "../../requests/traced-requests.js";
import { trafficOf, wholeHistoryOf } from "../../way/traffic.js";
import { keyOfCell, type Cell } from "../cell.js";
import { matrixIn, positionOfCell, type CellFind, type CellResult, type LearnedWay, type Matrix } from "../events.js";
import { conditionOf, describeFind, describeMatrix, describeVariant, outcomeOf } from "../story.js";
import { matrixId, type MatrixContent, type ShownCell } from "./content.js";
import { Diagrams } from "./diagrams.js";
import { tablesOf } from "./tables.js";

type Told = Pick<ShownCell, "text" | "diagrams">;

const keyOfHits = ({ hits }: Pick<Cell, "hits">): string => keyOfCell({ hits });
const experimentOf = (cell: Cell): string => `${conditionOf(cell)}${cell.under_load === true ? " under load" : ""}`;

/** The ids that have got hits and belong to no result, by those hits. */
function unjudgedIdsOf({ results }: Matrix, { hitsById }: Diagrams): ReadonlyMap<string, number> {
  const judged = new Set(results.flatMap(({ ids }) => ids));
  const unjudged = [...hitsById].filter(([id]) => !judged.has(id));
  return new Map(unjudged.map(([id, hits]) => [keyOfHits({ hits: hits.map(({ detail }) => detail) }), id]));
}

function tellUntested({ cell }: CellResult, unjudgedId: number | undefined, diagrams: Diagrams): Told {
  const missing = cell.hits.length > 1 ? "both hits" : "this hit";
  const reason =
    unjudgedId === undefined
      ? `No id has got ${missing}, because the time ran out or no id came to the step.`
      : `The id ${unjudgedId} has got ${missing}, but Minos could not tell what became of it.`;
  const text = `Minos has not tested what happens if ${experimentOf(cell)}. ${reason}`;
  return { text, diagrams: diagrams.of(unjudgedId, "not judged") };
}

function tellTested({ cell, symptom, ids, failed_ids: failedIds }: CellResult, diagrams: Diagrams): Told {
  const opening = `If ${experimentOf(cell)},`;
  const [failedId] = failedIds;
  if (symptom === undefined) {
    const passedId = ids.find((id) => !failedIds.includes(id));
    const aside =
      failedId === undefined ? "" : ` The id ${failedId} has failed, but the repeats have not shown that again.`;
    return { text: `${opening} the application keeps its promise.${aside}`, diagrams: diagrams.of(passedId, "passed") };
  }

  const outcome = outcomeOf(symptom);
  const ofFailed = diagrams.of(failedId, symptom.class, outcome.replaceAll("`", "").replace(/^the /, "The "));
  const ofHit = symptom.of_later_ids === true ? diagrams.of(ids[0], "the id that was hit") : [];
  return { text: `${opening} ${outcome}.`, diagrams: [...ofHit, ...ofFailed] };
}

const describeWay = ({ variant }: LearnedWay): string =>
  variant === undefined ? "the way of a healthy id" : `the way of an id${describeVariant(variant)}`;

/** The confirmed finds come first and in the order of their violations, so that their numbers are those of `--find`. */
function numberedFinds({ finds }: Matrix, { violations }: Verdict) {
  const violationOf = ({ site }: CellFind): number => violations.findIndex(({ window }) => window?.site === site);
  return finds
    .map((find) => ({ find, violation: violationOf(find) === -1 ? undefined : violationOf(find) }))
    .toSorted((first, second) => (first.violation ?? violations.length) - (second.violation ?? violations.length))
    .toSorted((first, second) => Number(second.find.is_confirmed) - Number(first.find.is_confirmed));
}

function contentOf(input: PanelInput): MatrixContent | null {
  const matrix = matrixIn(input.others);
  if (matrix === undefined || matrix.results.length === 0) return null;

  const diagrams = new Diagrams(trafficOf(wholeHistoryOf(input), readTracedRequests(input)));
  const unjudgedIds = unjudgedIdsOf(matrix, diagrams);
  const numbered = numberedFinds(matrix, input.verdict);
  const finds = numbered.map(({ find }) => find);
  const findByCell = new Map(finds.flatMap(({ cells }, index) => cells.map((cell) => [keyOfCell(cell), index + 1])));

  const cells = matrix.results.map((result): ShownCell => {
    const { cell, outcome } = result;
    const told =
      outcome === "not-tested"
        ? tellUntested(result, unjudgedIds.get(keyOfHits(cell)), diagrams)
        : tellTested(result, diagrams);
    return { outcome, find: findByCell.get(keyOfCell(cell)), ...told };
  });

  return {
    summary: describeMatrix(matrix),
    ways: matrix.ways.map(describeWay),
    tables: tablesOf(matrix, finds),
    cells,
    finds: numbered.map(({ find, violation }) => ({
      text: describeFind(find),
      cell: positionOfCell(matrix, find.cell),
      violation,
    })),
    sharedSteps: diagrams.sharedSteps,
  };
}

export const matrixPanel: Panel<MatrixContent> = { id: matrixId, title: "Matrix", contentOf, explains: () => true };
