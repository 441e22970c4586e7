// Where the errors of a disk are aimed, and what follows them.
import { expect, test } from "vitest";
import { drawn, limitsOf } from "../testing/schedule-limits.js";

const limits = { ...limitsOf(3, 3, 60_000), adminActions: [{ name: "backup", on: "any" }] as const };
const faultsOf = (nemesis: string) => drawn({ ...limits, seed: 1, nemesis }).filter(({ background }) => !background);

test.for(["disk-errors", "failed-reads"])(
  "an error of %s meets rare work, or the group then relies on its node or changes its leader",
  (family) => {
    const faults = faultsOf(family);

    const situations = faults.flatMap((fault, index) => {
      if (fault.kind !== "crash-point") return [];
      if ("operation" in fault) return fault.operation;
      return "behind_ms" in fault ? "relies on it" : (fault.when ?? faults[index + 1]?.until);
    });

    expect(new Set(situations)).toEqual(new Set(["backup", "catch-up", "relies on it", "new-leader"]));
  },
);

test("reads, opens and listings all fail during starts", () => {
  const points = faultsOf("failed-reads").flatMap((fault) => ("starting" in fault ? fault.point : []));

  expect(new Set(points)).toEqual(new Set(["read *", "open *", "list *"]));
});
