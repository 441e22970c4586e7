// Takes away from a regression, in turn, what the check needs and what the fault needs, and leaves the bug in.
// `minos ci` must never be green then, and must be green with the real fix.
//
// Each regression is made from one failing run, by the functions with which `minos ci add` would make it from six. It
// asks for a single clean cluster, which saves time, and makes a false green only easier. Even so, a row takes minutes,
// so the rows are spread over the files `disarmed-*.e2e.nightly.test.ts`, which run side by side.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { RunSummary } from "../../campaign/batch/run-summary.js";
import { measurementOf } from "../../campaign/repro/trials/measurement.js";
import { outcomeOf } from "../../campaign/repro/trials/outcome.js";
import { longerFaultMsOf } from "../../campaign/repro/trials/varied-faults.js";
import type { JsonValue } from "../../history/index.js";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, onLocalStore, projectOf, type Project } from "./project.js";

/** A value of VARIANT, with the outcome of `minos ci` and a part of its reason. */
type Change = readonly [variant: string, outcome: "violated" | "ineffective", reason: string];

interface Row {
  readonly class: string;
  readonly folder: "local" | "stores";
  readonly program: string;
  readonly nodes?: number;
  readonly fault: { readonly for_ms: number; readonly [field: string]: JsonValue };
  readonly withoutCheck: Change;
  readonly withoutFault: Change;
}

export const outlasted = (length: string): Change => ["spared", "violated", `with faults of up to ${length}`];

/** Minos gives a regression up after six idle trials in two clusters, so three passes make that quick. */
const passes = 3;

/** Runs the row's fault on its bug, and keeps that as the only regression of the project. */
async function addRegression(project: Project, row: Row): Promise<void> {
  const everyMs = row.fault.for_ms + 2_000;
  const fault = { ...row.fault, at_ms: 1_000, glitch: true };
  const faults = [{ composition: "loop", times: passes, every_ms: everyMs, faults: [fault] }];
  const written = { time_limit_ms: 1_000 + passes * everyMs, requirements: { max_info_share: 1 }, faults };
  writeFileSync(join(project.folder, "loop.json"), JSON.stringify(written));

  const argsOf = row.folder === "local" ? onLocalNode : onLocalStore;
  const options = `--plan loop.json --nodes ${row.nodes ?? 1} --recovery-bound 3s --json`;
  const failed = await project.minos(argsOf("run", row.program, options));
  const run = documentOf(failed) as unknown as RunSummary;
  const outcome = outcomeOf(run, faults, { classes: [row.class] });
  expect(outcome.end, run.summary).toBe("failed");

  const stored = JSON.parse(readFileSync(join(String(run["directory"]), "plan.json"), "utf8")) as object;
  const plan = { ...stored, faults };
  const regression = {
    format: "minos-regression",
    version: 2,
    kind: "repeats",
    title: run.summary,
    took_ms: 0,
    classes: [row.class],
    measured: { failures: 5, trials: 5, clusters: 5 },
    effects: measurementOf([outcome]).effects,
    longer_fault_ms: longerFaultMsOf(plan),
    clean: { trials: 1, clusters: 1 },
  };

  const folder = join(project.folder, "regressions/bug");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "plan.json"), JSON.stringify(plan));
  writeFileSync(join(folder, "regression.json"), JSON.stringify(regression));
}

export function testDisarmed(rows: readonly Row[]): void {
  test.each(rows)("the regression of $class is green only with the real fix", { timeout: 600_000 }, async (row) => {
    // The folder `local` has a regression of its own, which `--only` leaves out.
    const project = projectOf(row.folder);
    const check = (variant: string) => project.minos(["ci", "--only", "bug"], { VARIANT: variant });
    await addRegression(project, row);

    for (const [variant, outcome, reason] of [row.withoutCheck, row.withoutFault]) {
      const { code, out } = await check(variant);
      const text = out.replaceAll(/\s+/g, " ");

      expect.soft(code, `${variant}: ${out}`).toBe(outcome === "violated" ? 1 : 2);
      expect.soft(text, variant).toContain(outcome);
      expect.soft(text, variant).toContain(reason);
    }

    const fixed = await check("fixed");
    expect(fixed.code, fixed.out).toBe(0);
  });
}
