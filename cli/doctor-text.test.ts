import { expect, test } from "vitest";
import { createColors } from "./colors.js";
import { doctorLines } from "./doctor-text.js";

const node = { what: "Node.js", works: true, detail: "v20.19.0", optional: false };
const powerCuts = { what: "power cuts", works: false, detail: "install fuse3", optional: true };
const engine = { what: "docker: engine", works: false, detail: "it does not answer", optional: false };

test("the result comes first, then what is missing, and last what works", () => {
  expect(doctorLines([node, powerCuts, engine], createColors(false))).toEqual([
    "✗ not ready  This machine lacks 1 thing that the test needs.",
    "missing      docker: engine: it does not answer",
    "optional     power cuts: install fuse3",
    "works        Node.js: v20.19.0",
  ]);
});

test("a machine that lacks only something optional is ready, and is told so", () => {
  expect(doctorLines([node, powerCuts], createColors(false)).slice(0, 2)).toEqual([
    "✓ ready      Minos works on this machine. It lacks 1 thing that only some",
    "             backends or faults need.",
  ]);
});
