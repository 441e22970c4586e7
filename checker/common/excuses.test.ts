// Which misbehaviour an excuse covers.
import { expect, test } from "vitest";
import type { Excuse } from "../../history/index.js";
import { judged, noting } from "../testing/changed-runs.js";
import { wholeRun } from "../testing/run-events.js";
import { excuseFor, type Misbehaviour } from "./excuses.js";

const usual: Excuse = { cause: "test-failed", why: "it was so", covers: "everything" };

test.for<[string, Partial<Excuse>, Partial<Misbehaviour>, boolean]>([
  ["lateness covers a late recovery", { covers: "lateness" }, { needs: "recovery" }, true],
  ["lateness covers no wrong data", { covers: "lateness" }, { needs: "wrong-data" }, false],
  ["a late recovery covers no other time bound", { covers: "recovery" }, { needs: "lateness" }, false],
  ["wrong data covers no crash", { covers: "wrong-data" }, { needs: "everything" }, false],
  ["an excuse covers nothing before its period", { from_ns: 6 }, {}, false],
  ["an excuse covers nothing after its period", { to_ns: 4 }, {}, false],
  ["an excuse covers what may have come at any time", { from_ns: 6 }, { timeNs: null }, true],
  ["the excuse of a node covers what that node may have caused", { nodes: ["n1"] }, { nodes: ["n1", "n2"] }, true],
  ["the excuse of a node covers no other node", { nodes: ["n1"] }, { nodes: ["n2"] }, false],
  ["the excuse of a node covers no answer of the system", { nodes: ["n1"] }, {}, false],
  ["the excuse of a key covers that key", { keys: ["a"] }, { key: "a" }, true],
  ["the excuse of a key covers no other key", { keys: ["a"] }, { key: "b" }, false],
])("%s", ([, excuse, misbehaviour, isCovered]) => {
  const found = excuseFor([{ ...usual, ...excuse }], { needs: "wrong-data", timeNs: 5, ...misbehaviour });

  expect(found !== undefined).toBe(isCovered);
});

test("a recorded excuse takes only the violations that it covers out of a verdict", () => {
  const { events } = wholeRun({ operations: 240, bug: "stale-reads" });
  const endedNs = Math.max(...events.map((event) => ("time" in event ? event.time : 0)));
  const [excusedKey = null, ...otherKeys] = judged({ events }).violations.map(({ key }) => key);

  const verdict = judged({ events: [...events, noting("excuse", { ...usual, keys: [excusedKey] }, endedNs)] });

  expect(otherKeys).not.toEqual([]);
  expect(verdict.violations.map(({ key }) => key)).toEqual(otherKeys);
  expect(verdict.unknown.map(({ cause }) => cause)).toContain("test-failed");
});
