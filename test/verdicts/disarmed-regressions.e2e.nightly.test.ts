// Takes away from ten regressions, in turn, what the check needs and what the fault needs, and leaves the bug in.
// `minos ci` must never be green then, and must be green with the real fix.
//
// Each regression is made from one failing run, by the functions with which `minos ci add` would make it from six. It
// asks for a single clean cluster, which saves time, and makes a false green only easier.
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

const all = { by: "all" };
const refusal = { kind: "outside-service", how: "refuse", target: all, for_ms: 500 };
const isolation = { kind: "partition", shape: "custom", links: ["n1>n2", "n2>n1"], mode: "reset", for_ms: 1_500 };
const outlasted = (length: string): Change => ["spared", "violated", `with faults of up to ${length}`];

const rows: readonly Row[] = [
  {
    class: "lost effect",
    folder: "local",
    program: "drops_job",
    fault: refusal,
    withoutCheck: ["blind", "ineffective", "named a submitted id"],
    withoutFault: outlasted("12 s"),
  },
  {
    class: "reordered effect",
    folder: "local",
    program: "postpones_job",
    fault: refusal,
    withoutCheck: ["blind", "ineffective", "made no call"],
    withoutFault: outlasted("12 s"),
  },
  {
    class: "stuck work",
    folder: "local",
    program: "keeps_failure",
    fault: refusal,
    withoutCheck: ["blind", "ineffective", "answer to settled"],
    withoutFault: outlasted("12 s"),
  },
  {
    class: "duplicate effect",
    folder: "local",
    program: "renews_key",
    fault: { ...refusal, how: "hold", for_ms: 1_000 },
    withoutCheck: ["blind", "ineffective", "named a submitted id"],
    withoutFault: ["spared", "ineffective", "abandoned call"],
  },
  {
    class: "missing ticket",
    folder: "local",
    program: "rewrites_tickets",
    fault: { kind: "crash-point", point: "write tickets", how: "hang", target: all, for_ms: 200 },
    withoutCheck: ["blind", "ineffective", "has checked no case"],
    withoutFault: ["spared", "ineffective", "no fault was injected at a crash point"],
  },
  {
    class: "lost write",
    folder: "stores",
    program: "error_is_empty",
    fault: { kind: "crash-point", point: "read log", how: "EIO", starting: true, target: all, for_ms: 200 },
    withoutCheck: ["blind", "ineffective", "no get returned a value"],
    withoutFault: ["header", "violated", "with call 2 at"],
  },
  {
    class: "replica divergence",
    folder: "stores",
    program: "miscounts_backlog",
    nodes: 3,
    fault: { kind: "kill", target: { by: "name", nodes: ["n2"] }, for_ms: 1_000 },
    withoutCheck: ["blind", "ineffective", "check digests between trials"],
    withoutFault: outlasted("12 s"),
  },
  {
    class: "unavailable",
    folder: "stores",
    program: "stops_following",
    nodes: 2,
    fault: isolation,
    withoutCheck: ["blind", "ineffective", "status with decidedIndex"],
    withoutFault: outlasted("15 s"),
  },
  {
    class: "assertion",
    folder: "stores",
    program: "miscounts_pulls",
    nodes: 2,
    fault: isolation,
    withoutCheck: ["blind", "ineffective", "assertion no request is open"],
    withoutFault: ["spared", "ineffective", ""],
  },
  {
    class: "stale read",
    folder: "stores",
    program: "reads_alone",
    nodes: 2,
    fault: isolation,
    withoutCheck: ["blind", "ineffective", "no get returned a value"],
    withoutFault: outlasted("15 s"),
  },
];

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
    version: 1,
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
