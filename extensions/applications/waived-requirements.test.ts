// The workloads of this extension ask less of a run than others do, but only where that was meant.
import { expect, test } from "vitest";
import { waivedBy } from "../../workloads/testing/waived.js";
import { extension } from "./extension.js";

test("the workloads waive only these requirements of test strength", () => {
  const waived = ["mean_concurrency", "reads_after_fault", "exposing_read_share", "exposing_reads_near_faults"];

  expect(waivedBy(extension.workloads)).toEqual({ election: waived, effects: waived, schedule: waived });
});
