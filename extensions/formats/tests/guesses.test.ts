// A guess about the meaning of a file carries no violation by itself. A violation that holds under every reading stays.
import { describe, expect, test } from "vitest";
import { judged, saying } from "../testing/judged-steps.js";
// Some cases name a model or a workload of this extension.
import "../../objects/extension.js";

/** Each row is `process function value`, and then its outcome unless that is ok. */
function history(rows: string, prefix = ""): string {
  const events = rows.split("; ").flatMap((row) => {
    const [, process, name, value, outcome = "ok"] = /^(\d+) (\w+) (.+?)(?: (fail|info))?$/.exec(row) ?? [];
    return ["invoke", outcome].map((type) => `${prefix}${process}\t:${type}\t:${name}\t${value}\n`);
  });
  return events.join("");
}

describe("the values of a lock", () => {
  const mutex = { model: "mutex" };

  test.each([
    ["ids of requests", "0 acquire 101; 0 release 102; 1 acquire 103; 1 release 104", true],
    ["ids as texts", '0 acquire "r1"; 1 acquire "r2" fail; 0 release "r3"; 1 acquire "r4"', true],
    ["ids that each process counts", "0 acquire 1; 1 acquire 1 fail; 0 release 2; 1 acquire 2; 1 release 3", "unknown"],
    ["ids, with a release by another process", "0 acquire 101; 1 release 102; 1 acquire 103", "unknown"],
    ["ids, with two holders", "0 acquire 101; 0 release 102; 1 acquire 103; 0 acquire 104", false],
    ["ids, with a release of a free lock", "0 acquire 101; 0 release 102; 0 release 103", false],
    ["owners, with a release by a stranger", "0 acquire :a; 0 release :a; 0 acquire :a; 1 release :b", false],
    ["owners, with a release by a waiter", "0 acquire :a; 1 acquire :b fail; 1 release :b", false],
    ["owners that are the processes", "0 acquire 0; 1 release 1", false],
    ["owners, with two holders", "0 acquire :a; 1 acquire :b; 0 release :a; 1 release :b", false],
    ["owners that outlive a process", "0 acquire :a; 0 release :a info; 2 acquire :a; 1 acquire :b", false],
    ["names that one process holds at once", "0 acquire :a; 0 acquire :b; 0 release :b; 0 release :a", "unknown"],
    ["names that processes take in turn", "0 acquire :a; 0 release :a; 1 acquire :a; 2 acquire :b", "unknown"],
    ["names or owners, with two holders of one", "0 acquire :a; 0 acquire :b; 1 acquire :a", false],
  ] as const)("may be %s: %s is valid: %s", (_, rows, valid) => {
    expect(judged(history(rows), mutex).valid).toBe(valid);
  });

  test("are owners if the user says so, and the verdict says how", () => {
    const text = history("0 acquire :a; 1 release :b");
    expect(judged(text, mutex)).toMatchObject(saying("unknown", "pass --no-keyed if they are the owners"));
    expect(judged(text, { ...mutex, keyed: false }).valid).toBe(false);
  });

  test("are read in the same way if the locks have keys", () => {
    const keyed = { ...mutex, keyed: true };
    expect(judged(history("0 acquire [:x 1]; 0 release [:x 2]; 1 acquire [:x 3]"), keyed).valid).toBe(true);
    expect(judged(history("0 acquire [:x 1]; 1 release [:x 2]"), keyed).valid).toBe("unknown");
  });
});

test("a failed cas of a log is a mismatch only if the user says so, or if the verdict does not depend on it", () => {
  const log = (rows: string): string => history(rows, "INFO jepsen.util - ");
  const text = log("0 write 1; 1 cas [1 2] fail; 1 read 1");

  expect(judged(text, { keyed: false })).toMatchObject(saying("unknown", "--failed-cas mismatch"));
  expect(judged(text, { keyed: false, failedCas: "mismatch" }).valid).toBe(false);
  expect(judged(log("0 write 1; 1 cas [1 2] fail; 0 write 3; 1 read 1"), { keyed: false }).valid).toBe(false);
});
