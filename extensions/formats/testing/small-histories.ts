// Checks the exit code and output of `minos check` on small, typical histories. The README.md in
// each folder of test/histories explains the expected results. A row is tested in the folder of the
// extension whose model or level judges it, so that it goes when that extension is removed.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { perform } from "../../../cli/testing/perform.js";
import { unwrapped } from "../../../test/testing/unwrapped.js";

const folder = join(import.meta.dirname, "../../../test/histories");

/** Each pattern matches the rows of one extension, by their options or their file. The first match counts. */
const owners = [
  ["maelstrom", /--model (?:eventual-|broadcast|g-counter|kafka)/],
  ["streams", /--model watch/],
  ["objects", /--model |--function next-id|^06-bank/],
  ["weaker-models", /--consistency (?:sequential|causal|read-your-writes|eventual)/],
] as const;

type Owner = (typeof owners)[number][0] | "formats";

const ownerOf = (row: string): Owner => owners.find(([, pattern]) => pattern.test(row))?.[0] ?? "formats";

/** The rows of a folder's expected.psv that belong to this owner. */
function ownRows(owner: Owner, name: string): readonly (readonly string[])[] {
  const [, ...rows] = readFileSync(join(folder, name, "expected.psv"), "utf8")
    .trim()
    .split("\n");
  return rows.filter((row) => ownerOf(row) === owner).map((row) => row.split("|"));
}

async function check(file: string, options: readonly string[]) {
  const { code, out } = await perform(["check", join(folder, file), ...options]);
  return { exit: code, printed: unwrapped(out) };
}

/** The rows whose verdict is unknown, though a better one is listed. */
const secondBest = [
  // The eventual models refuse an initial value.
  "a1-counter-loses-its-start.edn",
  "a4-set-keeps-first-element.edn",
  // The numbers may also be ids of sessions, which need not rise.
  "f1-numbers-fall.edn",
];

/** Declares one test for each row of this owner. */
export function testSmallHistories(owner: Owner): void {
  const rowsOf = (name: string) => ownRows(owner, name);

  test.each(rowsOf("public-reports"))(
    "minos check %s %s exits with %s",
    async (file, options = "", exit, text = "") => {
      const answer = await check(`public-reports/${file}`, options.split(" ").filter(Boolean));
      expect(answer).toMatchObject({ exit: Number(exit), printed: expect.stringContaining(text) as string });
    },
  );

  for (const name of ["readers", "sessions"]) {
    test.each(rowsOf(name))(
      `${name}: minos check %s %s exits with one of %s`,
      async (file, options = "", exits = "", text = "") => {
        const answer = await check(`${name}/${file}`, options.split(" ").filter(Boolean));
        expect(exits.split(",").map(Number)).toContain(answer.exit);
        expect(answer.printed).toContain(text);
      },
    );
  }

  test.each(rowsOf("edges"))(
    "minos check %s %s exits with the best of %s",
    async (file, options = "", exits = "", text = "") => {
      const exit = Number(exits.split(",")[secondBest.includes(file) ? 1 : 0]);
      const answer = await check(`edges/${file}`, options.split(" ").filter(Boolean));
      expect(answer).toMatchObject({ exit, printed: expect.stringContaining(text) as string });
    },
  );

  test.each(rowsOf("unknown-outcomes"))(
    "minos check %s exits with %s, for a %s, and does not say: %s",
    async (file, exit, name = "", untrue = "") => {
      const answer = await check(`unknown-outcomes/${file}`, ["--explain"]);
      expect(answer).toMatchObject({
        exit: Number(exit),
        printed: expect.stringMatching(`VIOLATION {2}\\[[\\w-]+\\] ${name} `) as string,
      });
      expect(answer.printed).not.toContain(untrue);
    },
  );
}
