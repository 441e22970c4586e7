// Tests what hunts and the preset `explore` draw on Kubernetes.
import { expect, test } from "vitest";
import type { ScheduleLimits } from "../../../nemesis/check-schedule.js";
import { exploredFamilies } from "../../../nemesis/draw/mix.js";
import { drawn, drawnTrials, limitsOf, systemWith, unable } from "../../../nemesis/testing/schedule-limits.js";

const limits: ScheduleLimits = { ...limitsOf(3, 3), hasPlatform: true };
const namesFor = (other: ScheduleLimits) => exploredFamilies(other).map(({ name }) => name);

test("explore begins with what the user has allowed, and then with the other faults of pods", () => {
  const names = drawnTrials({ ...limits, seed: 1, nemesis: "explore" }).map(({ family }) => family);

  expect(names.slice(0, 2).toSorted()).toEqual(["killed-operators", "lost-machines"]);
  expect(names.slice(2, 4).toSorted()).toEqual(["cut-off-pods", "replaced-pods"]);
});

test("a short time limit does not shorten the loss of a machine", () => {
  const faults = drawn({ ...limits, timeLimitMs: 20_000, seed: 1, nemesis: "lost-machines" });

  expect(faults.find(({ kind }) => kind === "isolate-machine")).toMatchObject({ for_ms: 120_000 });
});

test.for(["replaced-pods", "delete-pod"])("%s never deletes a pod by force", (nemesis) => {
  const faults = drawn({ ...limits, timeLimitMs: 120_000, seed: 1, nemesis });

  const removals = faults.flatMap((fault) => (fault.kind === "delete-pod" ? fault.how : []));

  expect(new Set(removals)).toEqual(new Set(["delete", "evict"]));
});

test("a family is not offered without its own kind of fault, although its other step could run", () => {
  expect(namesFor({ ...limits, capabilities: unable("kill-operator") })).not.toContain("killed-operators");
});

test.for(["disk-errors", "failed-reads"])("%s is not offered for the sake of its kills alone", (family) => {
  expect(namesFor({ ...limits, capabilities: unable("crash-points") })).not.toContain(family);
});

test("a system that needs survivors may lose its operator", () => {
  const faults = drawn({
    ...limits,
    system: systemWith({ needsSurvivor: true }),
    seed: 1,
    nemesis: "killed-operators",
  });

  expect(faults.map(({ kind }) => kind)).toContain("kill-operator");
});

test("a system with an appointed leader gets a family that waits for elections only by name", () => {
  const appointed = { ...limits, capabilities: unable("replace-leader") };

  expect(namesFor(limits)).toContain("isolated-leaders");
  expect(namesFor(appointed)).not.toContain("isolated-leaders");
  expect(drawn({ ...appointed, seed: 1, nemesis: "isolated-leaders" })).not.toEqual([]);
});
