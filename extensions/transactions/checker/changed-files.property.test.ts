// A field of a small history is renamed, moved, retyped or dropped, or two lines are swapped. A
// verdict must be right for everything that the changed file can mean; a run of every order decides.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { longCases } from "../../../test/testing/cases.js";
import { judgeChangedFile } from "../testing/changed-file.js";
import { formats } from "../testing/formats.js";

const count = longCases(2_000, 60);

test.each(Object.keys(formats) as (keyof typeof formats)[])(
  `%s: ${count} changed histories get no wrong verdict, and a harmless field changes none`,
  async (format) => {
    const folder = mkdtempSync(join(tmpdir(), "minos-changed-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const verdicts = { true: 0, false: 0, unknown: 0 };
    for (let number = 0; number < count; number++) verdicts[`${await judgeChangedFile(format, number, folder)}`] += 1;
    // A reader that refuses everything is never wrong.
    expect(Math.min(verdicts.true, verdicts.false)).toBeGreaterThan(count / 50);
  },
);
