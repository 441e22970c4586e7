// Which finds a hunt makes of wrong answers, from the made-up results of its runs and of their experiments.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { SeenViolation } from "../../../campaign/batch/run-summary.js";
import { openFindsIn } from "../../../campaign/hunt/finisher.js";
import { confirmingRunsIn, withTurn } from "../../../campaign/hunt/other-failures.js";
import { summarise } from "../../../campaign/summary/summary.js";
import { huntWork, newRecord, newResultsFolder, resultOf } from "../../../campaign/testing/records.js";
import { violationOf } from "../violations.js";
import "../extension.js";

const wrong = { function: "list", input: null, node: "n1", seen: [], expected: [[1]] };
const wrongAnswer = violationOf(
  { kind: "wrong answer", model: "log", object: "log-0", well_ns: 0, journal: [], ...wrong },
  1,
);

const oneTurn = {
  turns: 1,
  is_confirmed: false,
  is_reproduced: false,
  clean_trials: 0,
  measured: { failures: 0, trials: 0, clusters: 0 },
  rate: "",
  steps: [],
  latest: null,
};

function huntWithWrongAnswers(count: number) {
  const record = newRecord(newResultsFolder(), huntWork(null, { words: { on: "local" } }));
  const folderOf = (run: number): string => join(record.folder.directory, `run-${run + 1}`);
  for (let run = 0; run < count; run += 1) {
    mkdirSync(folderOf(run));
    record.ended(
      run,
      resultOf(1, { violations: [wrongAnswer], directory: folderOf(run), find: "wrong state of log" }),
      true,
    );
  }

  /** Records the programs that a turn has confirmed: that of the run's own failure, and those of its further ones. */
  function confirm(run: number, ofFind: string | null, ...others: readonly string[]): void {
    const confirmingRunOf = (site: string) => {
      const experiment = {
        kind: "program",
        design: site,
        title: site,
        steps: [site],
        measured: { failures: 6, trials: 6 },
      };
      const violation: SeenViolation = {
        ...wrongAnswer,
        window: { fromNs: 0, likelyNs: 0, toNs: 1, ...wrongAnswer.window, site },
        experiment,
      };
      return { folder: join(folderOf(run), site), experiment, violation };
    };
    const confirmed = { ofFind: ofFind === null ? null : confirmingRunOf(ofFind), others: others.map(confirmingRunOf) };
    const turn = {
      repeatFolders: [],
      experiments: oneTurn,
      others: confirmingRunsIn({ folder: folderOf(run) }, confirmed),
    };
    record.repeated(run, withTurn(undefined, turn));
  }
  return { confirm, finds: () => summarise(record.tally, null).finds, open: () => openFindsIn(record.tally) };
}

test("wrong answers that look alike are one find if their programs are the same, and two if they differ", () => {
  const { confirm, finds, open } = huntWithWrongAnswers(3);

  confirm(0, "first");
  confirm(1, "second");
  confirm(2, "first");

  expect(finds()).toMatchObject([
    { confirmed: true, steps: ["first"], runs: [1, 3] },
    { confirmed: true, steps: ["second"], runs: [2] },
  ]);
  expect(open()).toEqual([]);
});

test("the first wrong answer gets the first turn, and a later one is doubtful until it has had its own turn", () => {
  const { confirm, finds, open } = huntWithWrongAnswers(2);
  const atFirst = open();

  confirm(0, "first");

  expect(atFirst).toMatchObject([{ run: 0 }]);
  expect(finds()).toMatchObject([{ runs: [1, 2], doubtful_runs: [2] }]);
  expect(open()).toMatchObject([{ run: 1 }]);
});

test("the programs of further wrong answers are finds too, and do not explain the failure of their run", () => {
  const { confirm, finds } = huntWithWrongAnswers(1);

  confirm(0, null, "second", "third");

  expect(finds()?.map(({ confirmed, steps }) => [confirmed, steps])).toEqual([
    [true, ["second"]],
    [true, ["third"]],
    [false, []],
  ]);
});
