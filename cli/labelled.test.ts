// How prose is wrapped. The output of a test leads to no terminal, so it has 80 columns.
import { expect, onTestFinished, test, vi } from "vitest";
import { folded, wrappedFor } from "./labelled.js";

const filler = "word ".repeat(11);

test("a command in backticks stays on one line", () => {
  expect(folded("advice", `${filler}\`minos hunt --resume latest\` helps`)).toEqual([
    `advice       ${filler.trim()}`,
    "             `minos hunt --resume latest` helps",
  ]);
});

test("a command counts with the length that it has once it is rewritten", () => {
  const text = `${filler}minos ci`;
  expect(folded("", text)).toHaveLength(1);

  vi.stubEnv("MINOS_COMMAND", "npx --no-install minos");
  onTestFinished(() => void vi.unstubAllEnvs());

  expect(folded("", text)).toHaveLength(2);
});

const screen = { isTTY: true, columns: 40 };

test("a message is wrapped for a screen, and its further lines are indented below it", () => {
  expect(wrappedFor(screen, `first\n  ${filler}end`).split("\n")).toEqual([
    "first",
    "  word word word word word word word",
    "    word word word word end",
  ]);
});

test("a message stays on one line in a log", () => {
  expect(wrappedFor({}, `${filler}${filler}`)).toBe(`${filler}${filler}`);
});

test("the command at the end of a hint stays on one line, so that it can be copied", () => {
  const hint = "name the failed run, as in: minos ci add results/latest --park --name double-charge";

  expect(wrappedFor(screen, hint).split("\n")).toEqual([
    "name the failed run, as in:",
    "  minos ci add results/latest --park --name double-charge",
  ]);
});
