// Tests how reports describe faults.
import { expect, test } from "vitest";
import { builtInKinds, describeFault } from "./index.js";

test("a fault has a title and messages for its start and end, even if its kind gives none", () => {
  const common = { target: { by: "all" } } as const;
  const described = (kind: string, ...targets: string[]) => describeFault({ kind, ...common }, targets, builtInKinds());
  expect(described("kill", "n1", "n2")).toEqual({
    title: "kill",
    begins: "kill n1, n2",
    ends: "Started again: n1, n2",
  });
  expect(described("flood", "n1")).toEqual({ title: "flood", begins: "flood n1", ends: "The flood ends" });
  const slow = { kind: "latency", ...common, latency_ms: 40, jitter_ms: 15 } as const;
  expect(describeFault(slow, ["n1>n2"], builtInKinds()).title).toBe("latency 40 ± 15 ms");
  const cut = { kind: "partition", shape: "halves", mode: "drop", group: 0, scope: "group" } as const;
  expect(describeFault(cut, ["n1>n2", "n2>n1"], builtInKinds())).toEqual({
    title: "partition halves, drop",
    begins: "a partition (halves: n1 | n2), which discards messages",
    ends: "The partition ends",
  });
});
