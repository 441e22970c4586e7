// What Minos says about the inputs in test/report-cases/, each of which once got a false or misleading report.
import { chmodSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { judgeRecoveringRun } from "../checker/testing/recovering-run.js";
import { folderWith } from "../cli/testing/perform.js";
import { unwrapped } from "./testing/unwrapped.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";
// Some cases rest on the consistency models that this extension judges.
import "../extensions/weaker-models/extension.js";

function copyOfCases() {
  const folder = folderWith({});
  cpSync(join(import.meta.dirname, "report-cases"), folder.cwd, { recursive: true });
  return folder;
}

/** The Markdown that `minos report --issue` writes for an input. */
async function markdownOf(input: string): Promise<string> {
  const { minos } = copyOfCases();
  const { out } = await minos("report", "--issue", input, "--json");
  const { issue } = JSON.parse(out) as { issue: { markdown: string } };
  return readFileSync(issue.markdown, "utf8");
}

test("a step of a sequence has its real length, and an earlier fault is not blamed", async () => {
  const [, story] = (await markdownOf("short-step.jsonl")).split("\n\n");

  expect(story).toBe(
    "n1 returned an old value of k at 9.020 s. A write through n2 had replaced that value 1.99 s before the read began. At 5.000 s, Minos paused n1 for 500 ms and delayed the messages of n1, n2, and n3 by 900 ms for 4.80 s.",
  );
});

/** Packing Minos for the archive takes seconds, and the test above does it. This `npm` only names an empty file. */
function skipPacking(): void {
  const { cwd } = folderWith({ npm: "#!/bin/sh\n: >minos.tgz\necho minos.tgz\n" });
  chmodSync(join(cwd, "npm"), 0o755);
  vi.stubEnv("PATH", [cwd, process.env["PATH"]].join(delimiter));
  onTestFinished(() => void vi.unstubAllEnvs());
}

test("a known bug that explains only a later crash does not label the stale read before it", async () => {
  skipPacking();

  const markdown = await markdownOf("later-crash");

  expect(markdown).toContain("found: stale read, crash.");
  expect(markdown).not.toContain("Known bug");
});

test("a burst of lines is folded, and the only warning before it is the first lead", async () => {
  const { out } = await copyOfCases().minos("logs", "burst", "--around", "violation");

  expect(out).toMatch(/n1 .*INFO request 0 took 3500 ms \[× \d\d, until/);
  expect(out).toMatch(/need not be the cause:\n {2}WARN lease is older than its term/);
  expect(out.split("\n").length).toBeLessThan(30);
});

test("the log around an outage begins at the fault before it, and that around a wrong answer keeps its window", async () => {
  const { cwd, minos } = copyOfCases();
  const logAroundViolation = async () => (await minos("logs", "burst", "--around", "violation", "--window", "1s")).out;
  const lineDuringFault = /^ +6\.500 +n2 .*became leader/m;
  expect(await logAroundViolation()).not.toMatch(lineDuringFault);

  // Only a run can find an outage, so the stored run gets the verdict of one.
  const outage = judgeRecoveringRun({ errorOf: ({ age }) => (age >= 0 ? "no leader" : null) });
  const violations = outage.violations.map((violation) => ({ ...violation, operations: [], timeNs: 9e9 }));
  writeFileSync(join(cwd, "burst/verdict.json"), JSON.stringify({ ...outage, violations }));

  expect(await logAroundViolation()).toMatch(lineDuringFault);
});

test("a value that all nodes showed and then lacked is a lost write, and no weaker model excuses it", async () => {
  const { out } = await copyOfCases().minos("check", "loss-called-stale.jsonl");

  expect(unwrapped(out)).toMatch(/lost write \(key "k"\).*had been read, and was then missing on all 3 nodes/);
  expect(out).not.toContain("read-your-writes");
});

test("an append of an indeterminate transaction that no read shows is not told as a fact", async () => {
  const { out } = await copyOfCases().minos("check", "half-transaction.edn");

  expect(unwrapped(out)).toContain("torn transaction (G0) Only a part of an indeterminate transaction is visible");
  expect(unwrapped(out)).not.toMatch(/before client 0 \(line 2\) appended 1/);
});
