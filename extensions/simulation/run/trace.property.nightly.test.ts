// A trace is deterministic and does not change its run. Its agreement rules accept the shipped
// store and name the cause of mutants. Seeds are fixed.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect, test } from "vitest";
import { buildDiagram } from "../trace/diagram.js";
import { findBreaches } from "../trace/breaches.js";
import { Trace } from "../cluster/index.js";
import { huntPlan } from "../hunt/hunt-plan.js";
import { simulateAndJudge, type JudgedSimulation } from "./simulate-and-judge.js";
import { systemNamed } from "../../../plan/systems.js";
import { cases, isNightly } from "../../../test/testing/cases.js";
import { withBug } from "../../../plan/index.js";
import { deterministicOf } from "../systems.js";

interface Traced extends JudgedSimulation {
  readonly trace: Trace;
}

async function traced(mutant: string | null, seed: number, recording = true): Promise<Traced> {
  const system = await systemNamed("store", { settings: withBug("", mutant) });
  const deterministic = await deterministicOf(system);
  const plan = huntPlan(seed, { system, deterministic, timeLimitMs: 4_000, ratePerS: 50 });
  const trace = new Trace(deterministic);
  return { ...(await simulateAndJudge(plan, system, deterministic, recording ? trace : undefined)), trace };
}

test("a run with a trace and one without leave the same history, and the trace is the same twice", async () => {
  for (const seed of [3]) {
    const without = await traced(null, seed, false);
    const first = await traced(null, seed);
    const second = await traced(null, seed);
    expect(`${seed} ${JSON.stringify(first.run.events)}`).toBe(`${seed} ${JSON.stringify(without.run.events)}`);
    expect(first.run.counts).toEqual(without.run.counts);
    expect(first.trace.text()).toBe(second.trace.text());
    expect(first.trace.events().length).toBeGreaterThan(1_000);
  }
});

test("every line is one that docs/schemas/trace.schema.json allows, and all kinds of lines come", async () => {
  const file = join(import.meta.dirname, "../../../docs/schemas/trace.schema.json");
  const allowed = new Ajv2020({ strict: true, strictTypes: false, allowUnionTypes: true }).compile(
    JSON.parse(readFileSync(file, "utf8")) as object,
  );
  const kinds = new Set<string>();
  for (const [mutant, seed] of [[null, 1], ...(isNightly ? [[null, 2] as const] : []), ["M19", 1]] as const) {
    const { trace } = await traced(mutant, seed);
    for (const line of trace.text().trimEnd().split("\n")) {
      const value = JSON.parse(line) as { readonly what?: string };
      if (!allowed(value)) expect([line, allowed.errors]).toEqual([line, []]);
      kinds.add(value.what ?? "header");
    }
  }
  for (const kind of [
    "header",
    "send",
    "receive",
    "ask",
    "answered",
    "write",
    "durable",
    "state",
    "start",
    "violation",
  ])
    expect(kinds).toContain(kind);
  expect(allowed({ time_ns: 0.5, node: "n1", what: "durable", write: 1 })).toBe(false);
  expect(allowed({ time_ns: 1, node: "n1", what: "durable" })).toBe(false);
});

const groupsOf = ({ run }: JudgedSimulation): ReadonlyMap<string, readonly string[]> =>
  new Map(run.groups.flatMap(({ members }) => members.map((member) => [member, members] as const)));

test("no rule finds a violation in the store as shipped under overlapping faults", async () => {
  let decisions = 0;
  for (let seed = 1; seed <= cases(40, 2); seed += 1) {
    const hunted = await traced(null, seed);
    const events = hunted.trace.events();
    const found = findBreaches(events, groupsOf(hunted)).map(({ rule, steps }) => `${rule}: ${steps.at(-1)?.text}`);
    expect(`seed ${seed}: ${found.join("; ")}`).toBe(`seed ${seed}: `);
    decisions += events.filter((event) => event.what === "state").length;
  }
  expect(decisions).toBeGreaterThan(1_000);
});

test.each([
  ["M13", "answered without a quorum"],
  ["M15", "answered without the log"],
  ["M19", "an invariant"],
])("the first breach of %s is of the rule that it breaks: %s", async (mutant, rule) => {
  for (let seed = 1; seed <= cases(10); seed += 1) {
    const hunted = await traced(mutant, seed);
    const [first] = findBreaches(hunted.trace.events(), groupsOf(hunted));
    expect(`seed ${seed}: ${first?.rule ?? "none"}`).toBe(`seed ${seed}: ${rule}`);
  }
});

test("the trace of a stale read shows the client, the stale node and an up-to-date node", async () => {
  const { run, verdict, trace } = await traced("M15", 1000);
  const operations = run.events.flatMap((event) => (event.type === "invoke" ? [{ call: event, end: null }] : []));
  expect(verdict.valid).toBe(false);
  const diagram = buildDiagram({
    trace: { header: trace.header, events: trace.events() },
    violations: verdict.violations,
    operations,
    faults: [],
    groups: [],
  });
  const steps = diagram?.causalTrace?.steps ?? [];
  expect(steps.filter(({ kind }) => kind === "wrong").map(({ text }) => text)).toEqual([
    expect.stringMatching(/answers “get .*” \(read .*\) from its own copy, without asking the others/),
  ]);
  expect(steps.filter(({ kind }) => kind === "client").length).toBeGreaterThanOrEqual(3);
  expect(steps.map(({ timeNs }) => timeNs)).toEqual(steps.map(({ timeNs }) => timeNs).toSorted((a, b) => a - b));
});
