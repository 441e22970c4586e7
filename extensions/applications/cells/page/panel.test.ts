// Tests what the page of a report gets about a matrix.
import { deflateRawSync } from "node:zlib";
import { expect, test } from "vitest";
import { decodeReport } from "../../../../reports/index.js";
import { failedId, sampleApplication } from "../../testing/sample-application.js";
import { waysOf } from "../../way/figure.js";
import { idOfCell, sampleMatrix } from "../testing/sample-matrix.js";
import { cellsOf, matrixId, unpackedWay, type MatrixContent } from "./content.js";

const input = sampleMatrix();
const { run, story } = decodeReport(input);
const content = run.payload.panels.find(({ id }) => id === matrixId)?.content as MatrixContent;

const hitsIn = ({ cells, sharedSteps }: MatrixContent, cell: number) =>
  cells[cell]?.diagrams.flatMap((way) => unpackedWay(way, sharedSteps).steps.filter(({ isHit }) => isHit === true));

test("a run without cells has no such section", () => {
  expect(decodeReport(sampleApplication([])).run.payload.panels).toEqual([]);
});

test("each cell stands in exactly one table, that of its depth or its load", () => {
  expect(content.tables.map((table) => [table.stage, cellsOf(table).toSorted((a, b) => a - b)])).toEqual([
    ["first", [0, 1, 2, 5]],
    ["second", [3]],
    ["load", [4]],
  ]);
});

test("a window marks all of its steps, also one without a cell, and only where its find has failed", () => {
  const [first, , load] = content.tables.map(({ groups }) =>
    groups.flatMap(({ rows }) => rows.map((row) => row.windows)),
  );
  expect(first).toEqual([[1], [1], []]);
  expect(load).toEqual([[], [], []]);
  expect(content.finds).toMatchObject([{ cell: 1, violation: 0 }]);
});

test("a failed cell has the diagram of its id, in which a kill is not taken for a refusal", () => {
  expect(content.cells[1]).toMatchObject({ outcome: "failed", find: 1, diagrams: [{ id: String(failedId) }] });
  expect(hitsIn(content, 1)).toMatchObject([
    {
      kind: "POST /charges",
      timeNs: 2105e6,
      interference: { caption: "Minos killed the caller, and this never arrived" },
    },
  ]);
});

test("both hits of a retry are marked", () => {
  expect(hitsIn(content, 3)?.map(({ timeNs }) => timeNs / 1e6)).toEqual([3032, 3033]);
});

test("a hit is drawn even if the run has not kept its request", () => {
  const [panel] = decodeReport({ ...input, readLines: () => [] }).run.payload.panels;
  expect(hitsIn(panel?.content as MatrixContent, 0)).toMatchObject([{ from: "worker", to: "db" }]);
});

test("a cell that is not tested says whether its hit has landed", () => {
  expect(content.cells[2]).toMatchObject({
    text: expect.stringContaining("No id has got this hit") as string,
    diagrams: [],
  });
  expect(content.cells[5]?.text).toContain(`The id ${idOfCell(5)} has got this hit, but Minos could not tell`);
  expect(hitsIn(content, 5)).toHaveLength(1);
});

test("the story begins with the experiment, and leads to its cell", () => {
  expect(story?.outcome[0]).toMatch(/^If worker fails after `COMMIT` .* \(5 of 5\)\.$/);
  expect(story && waysOf(story)?.cell).toBe(1);
});

test("a password in a step is masked in the rows, the sentences and the diagrams", () => {
  expect(JSON.stringify(content)).toContain("postgres://app:");
  expect(JSON.stringify(content)).not.toContain("hunter");
});

test("500 cells with their diagrams add less than 50 kB to a report", () => {
  const { panels } = decodeReport(sampleMatrix(500)).run.payload;
  expect(panels[0]?.content).toHaveProperty("cells.505.diagrams.length", 1);
  expect(deflateRawSync(JSON.stringify(panels)).length).toBeLessThan(50_000);
});
