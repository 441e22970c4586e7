// Who is to blame for a run whose process gave no verdict.
import { expect, test } from "vitest";
import { summaryOfAnswer } from "./process.js";

test.each([
  ["SIGKILL", 2],
  ["SIGTERM", 2],
  ["SIGABRT", 255],
] as const)("a run that ends by %s has exit code %d, and no verdict", (signal, exitCode) => {
  const run = summaryOfAnswer({ code: null, signal, document: { valid: true }, stderrTail: "" }, 1);
  expect([run.exit_code, run.valid, run.summary]).toEqual([exitCode, undefined, expect.stringContaining(signal)]);
});
