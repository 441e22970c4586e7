// Tests how reports describe faults and blind spots.
import { expect, test } from "vitest";
import { builtInKinds } from "./index.js";
import { blindSpots, describeFault } from "./describe.js";

const sentences = (...kinds: readonly string[]) => blindSpots(kinds).map(({ sentence }) => sentence);

test("a run without faults lists every blind spot once", () => {
  expect(sentences()).toEqual([
    "No node was killed, so recovery from disk and missing fsyncs were not tested.",
    "No process was paused, so leaders that wake up late were not tested.",
    "No link was cut, so partitions and resets were not tested.",
    "No clock was moved, so leases and timeouts that trust clocks were not tested.",
    "No disk was full, so failing writes were not tested.",
    "Disks returned what was written to them, so corruption and misdirected writes were not tested.",
    "No member was added or removed, so reconfiguration was not tested.",
    "The seed chose the times of the faults. A bug that needs exact timing may take many seeds, or a simulation.",
  ]);
});

test.each(["kill", "terminate"])("a %s leaves the page cache", (kind) => {
  expect(sentences(kind)[0]).toMatch(/^A killed process leaves the page cache behind/);
  expect(sentences(kind)).toHaveLength(8);
});

test.each([
  ["partition", "No link was cut"],
  ["pause", "No process was paused"],
  ["clock-jump", "No clock was moved"],
  ["disk-full", "No disk was full"],
  ["damage-file", "Disks returned what was written"],
])("a %s removes its blind spot", (kind, sentence) => {
  const says = (...kinds: readonly string[]) => sentences(...kinds).some((one) => one.startsWith(sentence));
  expect([says(), says(kind)]).toEqual([true, false]);
});

test("a fault has a title and messages for its start and end, even if its kind gives none", () => {
  const common = { target: { by: "all" }, at_ms: 0, for_ms: 1 } as const;
  const described = (kind: string, ...targets: string[]) => describeFault({ kind, ...common }, targets, builtInKinds);
  expect(described("kill", "n1", "n2")).toEqual({
    title: "kill",
    begins: "kill n1, n2",
    ends: "Started again: n1, n2",
  });
  expect(described("flood", "n1")).toEqual({ title: "flood", begins: "flood n1", ends: "The flood ends" });
  const slow = { kind: "latency", ...common, latency_ms: 40, jitter_ms: 15 } as const;
  expect(describeFault(slow, ["n1>n2"], builtInKinds).title).toBe("latency 40 ± 15 ms");
  const cut = { kind: "partition", shape: "halves", mode: "drop", group: 0, scope: "group" } as const;
  expect(describeFault({ ...cut, at_ms: 0, for_ms: 1 }, ["n1>n2", "n2>n1"], builtInKinds)).toEqual({
    title: "partition halves, drop",
    begins: "a partition (halves: n1 | n2), which discards messages",
    ends: "The partition ends",
  });
});
