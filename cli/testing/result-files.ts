// Reads what a command leaves for CI: JUnit, SARIF and the summary of the job.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { folderWith } from "./perform.js";

const green = '<testsuites><testsuite failures="0" errors="0"/></testsuites>';

/** Runs a command where a green JUnit file exists already, and reads the files of its results. */
export async function resultsOf(command: string, args: string) {
  const { cwd, minos } = folderWith({ "j.xml": green, "plan.yaml": "requirements: { completed_operations: 9999 }" });
  vi.stubEnv("GITHUB_STEP_SUMMARY", join(cwd, "summary.md"));
  onTestFinished(() => void vi.unstubAllEnvs());
  const { code } = await minos(command, "--junit", "j.xml", "--sarif", "new/s.sarif", ...args.split(" "));

  const textOf = (name: string): string => readFileSync(join(cwd, name), "utf8");
  return { code, junit: textOf("j.xml"), sarif: textOf("new/s.sarif"), summary: textOf("summary.md") };
}
