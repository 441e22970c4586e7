// Tests that an event's causal cone holds exactly the events that messages connect to it.
import { expect, test } from "vitest";
import { TraceWriter } from "../trace/testing/sample-trace.js";
import { buildDiagram } from "../trace/diagram.js";
import { coneOf, onNodes, withinCone } from "./cone.js";
import { shapesOf, type Shapes } from "./shapes.js";

const trace = new TraceWriter()
  .message(1, 2, "n1", "n2", "First", "1.n1")
  .message(3, 4, "n2", "n3", "Second", "1.n1")
  .message(3.5, 9, "n1", "n3", "Late", "1.n1")
  .message(5, 6, "n3", "n1", "Third", "1.n1")
  .message(1, null, "n3", "n2", "Lost", "1.n1").document;

function shapes(): Shapes {
  const diagram = buildDiagram({ trace, violations: [], operations: [], faults: [], groups: [] });
  if (diagram === null) throw new Error("the trace gives no diagram");
  return shapesOf(diagram);
}

const kinds = ({ messages }: Shapes): readonly string[] => messages.map(({ kind }) => kind).toSorted();

test("backwards it holds the messages that reached the event's node in time, and theirs", () => {
  const cone = coneOf(shapes(), { lane: "n3", timeNs: 5e6 }, "causes");
  expect([...cone].toSorted(([a], [b]) => a.localeCompare(b))).toEqual([
    ["n1", 1e6],
    ["n2", 3e6],
    ["n3", 5e6],
  ]);
  expect(kinds(withinCone(shapes(), cone, "causes"))).toEqual(["First", "Second"]);
});

test("forwards it holds what was sent after it, lost messages too, and what these led to", () => {
  const cone = coneOf(shapes(), { lane: "n2", timeNs: 2.5e6 }, "effects");
  expect(kinds(withinCone(shapes(), cone, "effects"))).toEqual(["Second", "Third"]);
  const fromStart = coneOf(shapes(), { lane: "n3", timeNs: 0 }, "effects");
  expect(kinds(withinCone(shapes(), fromStart, "effects"))).toContain("Lost");
});

test("a filter by nodes keeps only the messages between them", () => {
  expect(kinds(onNodes(shapes(), new Set(["n1", "n2"])))).toEqual(["First"]);
});
