// How long a lease must last in a run at speed 4.
import { describe, expect, test } from "vitest";
import type { JsonValue, RunSpeed } from "../../../history/index.js";
import type { Verdict } from "../../../checker/common/verdict.js";
import { judge } from "../../../checker/judge.js";
import { lease } from "./lease.js";
import { speeding } from "../../../checker/testing/changed-runs.js";
import { smallPut, smallRun, type SmallOperation } from "../../../checker/testing/small-run.js";

const causeOf = ({ unknown }: Pick<Verdict, "unknown">) => unknown[0]?.cause;

describe("a lease of one second", () => {
  const call = (name: string, input: JsonValue, output: JsonValue, atMs: number): SmallOperation => ({
    ...smallPut("lock", input, atMs),
    function: name,
    output,
  });
  const acquire = (token: number | null, atMs: number) => call("lease-acquire", { ttl_ms: 1_000 }, token, atMs);

  /** The lock passes to a second holder after `heldMs` of the history's clock. Then the first holder writes. */
  function judgeLease(heldMs: number, speed: Partial<RunSpeed>, isOldWriteAccepted = false) {
    const operations = [
      acquire(1, 0),
      acquire(null, 10),
      acquire(2, heldMs),
      call("fenced-write", 2, true, heldMs + 10),
      call("fenced-write", 1, isOldWriteAccepted, heldMs + 20),
    ];
    const { events } = speeding({ events: smallRun(operations, [], 1e6) }, speed);
    return judge({ mode: "history", events, checker: lease.checker, initial: null });
  }

  test("may end after 250 ms if the nodes' clock runs four times as fast", () => {
    expect(judgeLease(250, { by: "clock" }).valid).toBe(true);
  });

  test.for([
    ["before that", 150, "clock"],
    ["after 250 ms under shorter time-outs, which leave the clock alone", 250, "settings"],
  ] as const)("that ends %s needs normal speed", ([, heldMs, by]) => {
    const verdict = judgeLease(heldMs, { by });
    expect([verdict.valid, causeOf(verdict)]).toEqual(["unknown", "needs-normal-speed"]);
  });

  test("does not excuse a write with an old token, which no timing allows", () => {
    expect(judgeLease(150, {}, true).violations.map((violation) => violation.class)).toEqual(["stale token accepted"]);
  });
});
