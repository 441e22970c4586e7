// Shows on real processes that a caught panic is a warning, and that a known bug explains only its own crash.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { anyLag, lenientPlan, temporaryFolder } from "../testing/minos.js";
import { asLocalProcess, runSmallStore, smallStoreFile, type RunResult } from "./small-stores.js";

const withoutFaults = (seconds: number) => [
  "--nemesis",
  "none",
  "--time-limit",
  `${seconds}s`,
  "--recovery-bound",
  "2s",
  ...lenientPlan({ requirements: anyLag }),
];
const knownBugs = ["--known-bugs", smallStoreFile("known.yaml")];
const crashesOf = ({ violations }: RunResult) => violations.filter((violation) => violation.class === "crash");

/** Compiles a store in Rust, and returns the options that start it in place of a Python program. */
function asRustProgram(source: string): readonly string[] {
  const folder = temporaryFolder();
  const program = { kind: "executable", path: join(folder, "store") };
  execFileSync("rustc", ["--edition", "2024", "-o", program.path, smallStoreFile(source)]);

  const module = join(folder, "system.mjs");
  writeFileSync(
    module,
    `import describe from "${pathToFileURL(smallStoreFile("system.mjs")).href}";
     const system = describe({ variant: "store" });
     const launch = (context) => ({ program: ${JSON.stringify(program)}, args: system.launch(context).args.slice(2) });
     export default { ...system, launch };`,
  );
  return ["--system", module];
}

test("a panic of Rust's main thread that the program catches is a warning", async () => {
  const result = await runSmallStore([
    ...asRustProgram("task_panics.rs"),
    "--nemesis",
    "connections",
    "--time-limit",
    "6s",
    ...lenientPlan({ requirements: anyLag }),
  ]);

  expect(result.valid, result.summary).toBe(true);
  expect(result.warnings).toContainEqual(expect.stringMatching(/did not end: thread 'main'.* the client has gone/));
});

test("a logged assertion and the exception of a Python thread are two warnings", async () => {
  const result = await runSmallStore([...asLocalProcess("thread_raises"), ...withoutFaults(4)]);

  expect(result.valid, result.summary).toBe(true);
  expect(result.warnings).toContainEqual(expect.stringContaining("Assertion `used <= size' failed"));
  expect(result.warnings).toContainEqual(expect.stringContaining("LookupError: nothing to evict"));
});

test("a caught exception just after the end of a forked child is a warning", async () => {
  const result = await runSmallStore([...asLocalProcess("forks_for_snapshots"), ...withoutFaults(6)]);

  expect(result.valid, result.summary).toBe(true);
  expect(result.warnings).toContainEqual(expect.stringContaining("FileNotFoundError"));
});

test("a probe and a temporary server that are a part of each start are no crashes", async () => {
  const kills = ["--nemesis", "kill", "--time-limit", "10s", ...lenientPlan({ requirements: anyLag })];
  const result = await runSmallStore([...asLocalProcess("busy_start"), ...kills]);

  expect(result.valid, result.summary).toBe(true);
  expect(result.warnings).toContainEqual(expect.stringContaining("died of SIGILL"));
});

test("a known error that the node has survived does not explain its crash", async () => {
  const result = await runSmallStore([...asLocalProcess("warns_then_crashes"), ...withoutFaults(6), ...knownBugs]);

  const [crash] = crashesOf(result);
  expect(crash?.message).toContain("KeyError: 'segment'");
  expect(crash?.fingerprint).toContain("KeyError");
  expect(result.violations.filter(({ known }) => known !== undefined)).toEqual([]);
});

test("of two crashes behind a supervisor, a known bug explains only its own", async () => {
  const result = await runSmallStore([...asLocalProcess("supervised_crashes"), ...withoutFaults(10), ...knownBugs]);

  expect(crashesOf(result).map(({ logLine, known }) => [logLine, known?.link])).toEqual([
    ["RuntimeError: cache entry has no owner", "https://example.com/issues/2"],
    ["KeyError: 'segment'", undefined],
  ]);
});
