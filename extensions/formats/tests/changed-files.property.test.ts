// A field of a small history is renamed, moved, retyped or dropped, or two lines are swapped. A
// verdict must be right for everything that the changed file can mean; brute force decides.
import { expect, test } from "vitest";
import { longCases } from "../../../test/testing/cases.js";
import { judgeChangedFile, readers } from "../testing/changed-file.js";
// Some cases name a model or a workload of this extension.
import "../../objects/extension.js";

const count = longCases(2_000, 120);

test.each(Object.keys(readers) as (keyof typeof readers)[])(
  `%s: ${count} changed histories get no wrong verdict, and a harmless field changes none`,
  async (reader) => {
    const verdicts = { true: 0, false: 0, unknown: 0 };
    for (let number = 0; number < count; number++) verdicts[`${await judgeChangedFile(reader, number)}`] += 1;
    // A reader that refuses everything is never wrong.
    expect(Math.min(verdicts.true, verdicts.false)).toBeGreaterThan(count / 50);
  },
);

test.each([6_551, 19_606])('json: a cas that answers "false" has failed in case %d', async (number) => {
  await expect(judgeChangedFile("json", number)).resolves.toBe(true);
});

test.each([
  ["jepsen-log", 96_738],
  ["jsonl", 54_641],
  ["check(events)", 40_811],
  ["check(operations)", 34_052],
] as const)("%s: a failed dequeue that says empty in an unusual way is used or refused", async (reader, number) => {
  await expect(judgeChangedFile(reader, number)).resolves.not.toBe(true);
});
