// A pattern that matches the log of a healthy node is named, and one that waits for a fault is not.
import { expect, test } from "vitest";
import type { LogEntry } from "../../run/index.js";
import { patternFindings } from "./patterns.js";

const line = (atS: number, text: string): LogEntry => ({
  kind: "line",
  node: "n2",
  timeNs: atS * 1e9,
  text,
  clock: "runner",
});
const log = [
  line(-1, "snapshot restored from disk"),
  line(2, "snapshot written"),
  line(3, "0 errors"),
  line(9, "snapshot restored from n1"),
];

test.for([
  [
    "a pattern for received snapshots that matches a start is risky",
    { snapshotLines: { received: /restored/g } },
    "`snapshotLines.received` matched 1 line before any fault of a node, first at n2: snapshot restored from disk",
  ],
  [
    "a pattern for taken snapshots that matches a start is risky",
    { snapshotLines: { taken: /snapshot/ } },
    "`snapshotLines.taken` matched 1 line before any fault of a node, first at n2: snapshot restored from disk",
  ],
  [
    "a pattern for crashes that matches under a plain load is risky",
    { crashPatterns: [/error/] },
    "`crashPatterns` matched 1 line before any fault of a node, first at n2: 0 errors",
  ],
  ["a transfer after a fault is what the pattern is for", { snapshotLines: { received: /restored from n/ } }, null],
  ["a snapshot may be taken under a plain load", { snapshotLines: { taken: /written/ } }, null],
] as const)("%s", async ([, patterns, message]) => {
  const findings = await patternFindings({ crashPatterns: [], ...patterns }, log, 5e9);

  expect(findings).toMatchObject(message === null ? [] : [{ kind: "risky", message }]);
});
