// Shows that the catalog holds every bug of the list that a patch can introduce, that each still fits the
// store's sources in exactly one place, and that a patch which no longer fits is an error and not a
// healthy system under a mutant's name.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parseOption } from "../../../run/index.js";
import { UsageError } from "../../../common/index.js";
import { applyPatch } from "../patch.js";
import { mutants } from "./index.js";
import { expectedOf } from "./testing/expected.js";

const all = [...mutants.values()];
const idsOf = (kind: string): string[] => all.filter((mutant) => mutant.kind === kind).map(({ id }) => id);
const classes: readonly string[] = [
  "stale read",
  "lost write",
  "resurrected write",
  "forked CAS",
  "read of a failed write",
  "value from nowhere",
  "replica divergence",
  "crash",
  "unavailable",
  "G0",
  "G1c",
  "G-single",
  "G0-process",
  "G0-realtime",
  "G-single-process",
  "G-single-realtime",
  "lost update",
];
const checkers: readonly string[] =
  "linearizability isolation acknowledged agreement ballots availability catch-up crash invariants".split(" ");

test("every bug of the list has a mutant", () => {
  const must =
    "M01 M02 M03 M08 M09 M11 M13 M14 M15 M19 M20 M21 M22 M26 M30 M30+M31 M31 M33 M34 M38 M41 M42 M47 M51 M52 M53 M60 M61 M62 M63 M64 M65 M66 M70 M71 M72 M73 M74 M80 M82 M83 M84 M85 M86 M87 M88 M89 M90 M91 M92 M93";
  expect(idsOf("must").join(" ")).toBe(must);
  expect(idsOf("should").join(" ")).toBe("M16 M18 M24 M48 M50 M81");
  expect(idsOf("control").join(" ")).toBe("C1 C2");
});

test("each has an id that --mutant takes, and classes and checkers that verdicts know; a control has none", () => {
  for (const mutant of all) {
    expect(parseOption("mutant", mutant.id, "--mutant")).toBe(mutant.id);
    expect(classes).toEqual(expect.arrayContaining([...expectedOf(mutant.id).classes]));
    expect(checkers).toEqual(expect.arrayContaining([...expectedOf(mutant.id).checkers]));
    expect(expectedOf(mutant.id).classes.length > 0, mutant.id).toBe(mutant.kind !== "control");
  }
});

describe.each(all)("$id: $title", (mutant) => {
  test("fits its source in exactly one place", () => {
    const source = readFileSync(join("system/store", mutant.patch.file), "utf8");
    expect(applyPatch(source, mutant.patch)).not.toBe(source);
  });
});

test.each([
  [{ file: "a.ts", find: "missing", replace: "x" }, "does not hold the text"],
  [{ file: "a.ts", find: "two", replace: "x" }, "more than once"],
  [{ file: "a.ts", find: "one", replace: "one" }, "changes nothing"],
])("a patch that does not fit is an error: %j", (patch, message) => {
  expect(() => applyPatch("one two two", patch)).toThrow(UsageError);
  expect(() => applyPatch("one two two", patch)).toThrow(message);
});
