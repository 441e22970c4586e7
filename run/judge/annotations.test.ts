// To which trial a violation is attributed.
import { expect, test } from "vitest";
import { systemViolation, type Verdict } from "../../checker/index.js";
import { History, type HistoryEvent } from "../../history/index.js";
import { withTrials } from "./annotations.js";

test("a loss belongs to the trial in which it happened, and not to the last one before it became certain", () => {
  const begins = ["churn", "failovers"].map((family, index): HistoryEvent => ({
    type: "runner",
    time: index * 50e9,
    what: "trial-begin",
    detail: { trial: index + 1, family },
  }));
  const loss = systemViolation("lost effect", "effects", "service", 90e9, "It never had an effect.");
  const verdict = { violations: [{ ...loss, happenedByNs: 5e9 }, loss] } as unknown as Verdict;

  const { violations } = withTrials(verdict, History.of(begins));

  expect(violations.map(({ trial }) => trial?.family)).toEqual(["churn", "failovers"]);
});
