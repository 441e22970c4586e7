// How prose is wrapped. The output of a test leads to no terminal, so it has 80 columns.
import { expect, onTestFinished, test, vi } from "vitest";
import { folded } from "./labelled.js";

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
