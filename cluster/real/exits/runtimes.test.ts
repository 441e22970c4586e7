// The runtime of a program is read from its file. test/thread-races/holds.local.nightly.test.ts has a program in Go.
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { fits, type Lead, type ProcessEnd } from "./process-ends.js";
import { runtimeOfFile } from "./runtimes.js";

test.runIf(process.platform === "linux")("Node.js is recognised under the name of another runtime", () => {
  const path = join(temporaryFolder(), "python3");
  symlinkSync(process.execPath, path);

  expect(runtimeOfFile(path)).toBe("node");
});

test.for([
  ["a script", "#!/bin/sh\necho \0Py_Main\0"],
  ["a damaged executable", "\u007FELF\u0002\u0001 and no more"],
])("%s with the name of a runtime shows none", ([, content = ""]) => {
  const path = join(temporaryFolder(), "node");
  writeFileSync(path, content);

  expect(runtimeOfFile(path)).toBeUndefined();
});

test.for([
  ["a traceback fits an interpreter of Python with another name", "indexer", "python", true],
  ["a traceback does not fit a program in Go with the name of Python", "python-gateway", "go", false],
  ["a traceback fits a program with the name of Python whose file could not be read", "python3", undefined, true],
] as const)("%s", ([, program, runtime, expected]) => {
  const traceback = { kind: "catchable", runtime: /python|pypy/, atMs: 10 } as Lead;
  const end = { program, runtime, code: 1, signal: null, startedMs: 0, endedMs: 20 } as ProcessEnd;

  expect(fits(traceback, end)).toBe(expected);
});
