// Tests the judges of counter, unique-ids, mutex and monotonic on made-up histories.
import { describe, expect, test } from "vitest";
import { resultsOf } from "../../../checker/index.js";
import { ownResult } from "../../../workloads/testing/own-result.js";
import { counter, counterHistory } from "./counter.js";
import { monotonic } from "./monotonic.js";
import { mutex } from "./mutex.js";
import { cas, get, handMade, mismatch, put, type Row } from "../../../workloads/testing/histories.js";
import { testOptions } from "../../../workloads/testing/options.js";
import { uniqueIds } from "./unique-ids.js";
import type { Workload } from "../../../workloads/workload.js";

const judgeOf = (workload: Workload) => (rows: readonly Row[]) => {
  // Keys k0, k1, … whatever the groups.
  const options = { ...testOptions, groups: [], groupOfKey: () => 0 };
  const result = ownResult(workload, workload.create(options, 1), { operations: handMade(...rows), events: [] });
  return { valid: result?.valid, classes: result?.violations.map((violation) => violation.class), result };
};
const fine = { valid: true, classes: [] };

describe("counter", () => {
  const judge = judgeOf(counter);
  const raised = [put("1:0"), cas("1:0", "1:2"), cas("1:2", "1:1")];

  test("a total is the sum of what was added and subtracted", () => {
    expect(judge([...raised, get("1:1")])).toMatchObject(fine);
    expect(judge([...raised, get("1:2")])).toMatchObject({ valid: false, classes: ["resurrected write"] });
    expect(judge([...raised, get("1:0")])).toMatchObject({ valid: false, classes: ["lost write"] });
  });

  test("a read that has only missed a subtraction is stale, and shows no resurrected write", () => {
    const operations = handMade(...raised, get("1:2"), get("1:1"));

    const results = resultsOf(counter.checker, { mode: "run", initial: null, faults: [], operations, events: [] });

    const classes = results.flatMap(({ violations }) => violations.map((violation) => violation.class));
    expect(classes).toEqual(["stale read", "stale read"]);
  });

  test("an indeterminate change may count or not, a refused one may not", () => {
    const unknown = [...raised, cas("1:1", "1:3", "info")];
    expect(judge([...unknown, get("1:1")])).toMatchObject(fine);
    expect(judge([...unknown, get("1:3")])).toMatchObject(fine);
    expect(judge([...raised, cas("1:1", "1:3", "fail"), get("1:3")])).toMatchObject({ valid: false });
    expect(judge([...raised, mismatch("1:7", "1:9", "1:1"), get("1:3")])).toMatchObject({ valid: false });
  });

  test("a new put starts a new counter", () => {
    expect(judge([put("2:0", "info"), ...raised, get("2:0")])).toMatchObject(fine);
  });

  test("a cas between two different counters adds to neither", () => {
    expect(counterHistory(handMade(cas("1:4", "2:0"), cas("1:4", "2:9", "info")))).toEqual([]);
  });

  test("a refused cas observes the total and adds nothing", () => {
    const derived = counterHistory(handMade(mismatch("1:7", "1:9", "1:1")));
    expect(derived.map(({ function: name, output, outcome }) => [name, output, outcome])).toEqual([["get", 1, "ok"]]);
  });
});

describe("unique-ids", () => {
  const judge = judgeOf(uniqueIds);

  test("an id belongs to the client whose cas took it", () => {
    expect(judge([put("1:0"), cas("1:0", "1:1"), cas("1:1", "1:2"), get("1:2")])).toMatchObject(fine);
    const twice = judge([put("1:0"), cas("1:0", "1:1"), cas("1:0", "1:1", "ok", { callNs: 11, returnNs: 14 })]);
    expect(twice).toMatchObject({ valid: false, classes: ["forked CAS"] });
    expect(twice.result?.violations[0]?.operations).toEqual([1, 2]);
  });

  test("an indeterminate cas owns no id", () => {
    expect(judge([put("1:0"), cas("1:0", "1:1", "info"), cas("1:0", "1:1")])).toMatchObject(fine);
  });

  test("ids of different keys, and of sequences that different puts began, are different", () => {
    expect(judge([cas("1:0", "1:1"), cas("1:0", "1:1", "ok", { key: "k1" })])).toMatchObject(fine);
    expect(judge([cas("1:0", "1:1"), cas("2:0", "2:1")])).toMatchObject(fine);
  });

  test("a read never sees less than an id granted earlier", () => {
    expect(judge([cas("1:0", "1:1"), get("1:0")])).toMatchObject({ valid: false, classes: ["stale read"] });
    // They overlap: either may have come first.
    expect(judge([cas("1:0", "1:1"), get("1:0", { callNs: 4 })])).toMatchObject(fine);
  });
});

describe("mutex", () => {
  const judge = judgeOf(mutex);
  const lock = put("1:0:");
  const a = cas("1:0:", "1:1:a");
  const free = cas("1:1:a", "1:1:");
  const b = cas("1:1:", "1:2:b");

  test("one owner after the other", () => {
    const turns = [lock, a, get("1:1:a"), free, get("1:1:"), b];
    expect(judge(turns)).toMatchObject(fine);
    expect(judge(turns).result?.details).toMatchObject({ acquired: 2, released: 1 });
  });

  test("two owners at once are a violation", () => {
    const granted = judge([lock, a, cas("1:0:", "1:1:b", "ok", { callNs: 11, returnNs: 14 })]);
    expect(granted).toMatchObject({ valid: false, classes: ["forked CAS"] });
    expect(judge([lock, a, b])).toMatchObject({ valid: false, classes: ["lock held twice"] });
  });

  test("a release that may have worked lets others in, a refused one does not", () => {
    expect(judge([lock, a, cas("1:1:a", "1:1:", "info"), b])).toMatchObject(fine);
    expect(judge([lock, a, cas("1:1:a", "1:1:", "fail"), b])).toMatchObject({ valid: false });
  });

  test("an indeterminate acquire holds nothing for certain", () => {
    expect(judge([lock, a, free, cas("1:1:", "1:2:c", "info"), b])).toMatchObject(fine);
  });

  test("a read of a held lock sees its owner", () => {
    expect(judge([lock, a, get("1:0:")]).classes).toContain("stale read");
  });

  test("tokens never fall", () => {
    expect(judge([lock, a, free, b, get("1:1:")]).classes).toContain("stale read");
  });

  test("no write under an old token follows one under a later one, and none is lost", () => {
    const at = (row: Row): Row => ({ ...row, key: "k1" });
    const written = [lock, a, at(put("2:0,0")), at(cas("2:0,0", "2:2,1"))];
    expect(judge([...written, at(get("2:2,1"))])).toMatchObject(fine);
    expect(judge([...written, at(cas("2:0,0", "2:1,1"))]).classes).toContain("resurrected write");
    expect(judge([...written, at(get("2:2,0"))])).toMatchObject({ valid: false, classes: ["lost write"] });
  });
});

describe("monotonic", () => {
  const judge = judgeOf(monotonic);
  const at = (place: number, row: Row): Row => ({ ...row, key: `k${place}` });
  const raised = [at(0, cas("1:0", "1:3")), at(1, cas("1:0", "1:3"))];

  test("a version seen at one key bounds the earlier keys, but not the later ones", () => {
    expect(judge([...raised, at(0, get("1:3")), at(2, get("1:0"))])).toMatchObject(fine);
    expect(judge([...raised, at(0, get("1:0"))])).toMatchObject({ valid: false, classes: ["stale read"] });
    // The history lacks the cas at the first key. The second key is evidence enough.
    expect(judge([at(1, cas("1:0", "1:3")), at(0, get("1:2"))])).toMatchObject({ valid: false });
  });

  test("no key goes back", () => {
    expect(judge([...raised, at(1, get("1:2"))])).toMatchObject({ valid: false, classes: ["stale read"] });
  });

  test("different chains, and different generations of a chain, are not compared", () => {
    expect(judge([...raised, at(4, get("1:0")), at(0, get("2:0"))])).toMatchObject(fine);
  });

  test("an indeterminate raise counts only once it was seen", () => {
    expect(judge([...raised, at(1, cas("1:3", "1:4", "info")), at(0, get("1:3"))])).toMatchObject(fine);
    const seen = [...raised, at(1, cas("1:3", "1:4", "info")), at(1, get("1:4")), at(0, get("1:3"))];
    expect(judge(seen)).toMatchObject({ valid: false });
  });
});
