// The workloads of this extension ask less of a run than others do, but only where that was meant.
import { expect, test } from "vitest";
import { waivedBy } from "../../workloads/testing/waived.js";
import { extension } from "./extension.js";

test("the workloads waive only these requirements of test strength", () => {
  const withStaleReads = ["mean_concurrency", "exposing_read_share", "exposing_reads_near_faults"];

  expect(waivedBy(extension.workloads)).toEqual({
    set: ["mean_concurrency"],
    counter: ["mean_concurrency"],
    mutex: ["mean_concurrency"],
    monotonic: ["mean_concurrency"],
    queue: withStaleReads,
    bank: withStaleReads,
    lifecycle: withStaleReads,
  });
});
