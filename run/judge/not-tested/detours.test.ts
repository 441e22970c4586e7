// What a detour around a partition means for the lists of a verdict.
import { expect, test } from "vitest";
import { fault, get, judgeRecord, put, recorded } from "./testing/records.js";

const nodes = ["n1", "n2", "n3"];
const cutOf = (...targets: readonly string[]) => fault("partition", { targets });
const throughProxy = recorded("detour", { fault: 1, between: ["n1", "n2"], through: ["proxy"] });

test("a partition with a detour is not tested, and a warning names the service", () => {
  const steps = [put, cutOf("n2>n1", "n3>n1"), throughProxy, cutOf("n1>n2"), get];

  const { tested, warnings, whyUnknown } = judgeRecord(steps, { nodes });

  expect(tested).not.toContain("partitions");
  expect(warnings).toEqual([
    "A partition does not count as tested, because n1 and n2 still reached each other through proxy during the cut.",
  ]);
  expect(whyUnknown).toBeNull();
});

test("a partition of other nodes, which have no detour, still counts", () => {
  const { tested, warnings } = judgeRecord([put, cutOf("n1>n2"), throughProxy, cutOf("n1>n3"), get], { nodes });

  expect(tested).toContain("partitions");
  expect(warnings).toEqual([]);
});

test("a partition that cuts the detour too counts, although another one was bypassed", () => {
  const steps = [put, cutOf("n1>n2"), throughProxy, cutOf("n1>n2", "n1>proxy"), get];

  const { tested, warnings } = judgeRecord(steps, { nodes: [...nodes, "proxy"] });

  expect(tested).toContain("partitions");
  expect(warnings).toEqual([]);
});
