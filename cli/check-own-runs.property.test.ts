// A stored history gets the verdict of its run: from the run's folder, and as a file on its own.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import type { Checker, Result, Verdict } from "../checker/index.js";
import {
  all,
  faults,
  run,
  simulation,
  store,
  workloads as builtIn,
  type Backend,
  type Test,
} from "../library/index.js";
import { canaryNames, withCanary, whyNotApplicable } from "../extensions/canaries/index.js";
import { isNightly } from "../test/testing/cases.js";
import { allWorkloads } from "../workloads/index.js";
import { workloadMutants } from "../workloads/testing/mutants.js";
import { folderWith } from "./testing/perform.js";
import { unwrapped } from "../test/testing/unwrapped.js";
import "../system/extension.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";
import "../extensions/simulation/extension.js";

const system = await store();
const load = { timeLimitMs: 1_000, ratePerS: 60, keys: 2, concurrency: 3 };
const baseTest: Test = {
  system,
  on: simulation(),
  workload: builtIn.register,
  nemesis: faults("none"),
  nodes: 3,
  seed: 1,
  load,
};

/** What `minos check` says of a text, in a folder that has nothing else. */
async function checked(text: string, ...options: readonly string[]): Promise<Verdict> {
  const { out } = await folderWith({ "copy.jsonl": text }).minos("check", "copy.jsonl", "--json", ...options);
  return (JSON.parse(out) as { readonly results: readonly [Verdict] }).results[0];
}

const essence = ({ valid, violations, unknown }: Verdict) => ({
  valid,
  detectedBy: [...new Set(violations.map(({ checker }) => checker))].sort(),
  reasons: valid === false ? [] : unknown.map(({ message }) => message).sort(),
});

async function expectSameVerdict(verdict: Verdict, historyFile: string): Promise<string> {
  const text = readFileSync(historyFile, "utf8");
  expect(essence(await checked(text))).toEqual(essence(verdict));
  return text;
}

async function ran(more: Partial<Test>, signal = new AbortController().signal) {
  const { verdict, directory } = await run({ ...baseTest, ...more }, { results: folderWith({}).cwd, signal });
  return { verdict, text: await expectSameVerdict(verdict, directory.historyFile) };
}

const withoutLastLine = (text: string): string => text.replace(/[^\n]*\n$/, "");
const withoutFindings = (text: string): string => text.replace(/,"findings":.*\n$/, "}\n");
const saying = (result: Result): Checker => ({ name: "linearizability", check: () => result });

test("a valid run is valid, but not if Minos was killed before its verdict", async () => {
  const { verdict, text } = await ran({});
  expect(verdict.valid).toBe(true);
  for (const cut of [withoutLastLine(text), text.slice(0, -9)])
    expect((await checked(cut)).summary).toContain("never came to its end");
  const unanswered = text.replace(/"phase":"final-read"}\n[^]*/, (rest) =>
    rest.replaceAll('"type":"ok"', '"type":"fail"'),
  );
  expect((await checked(unanswered)).summary).toContain("differ from those that the run has judged");
  expect((await checked(withoutFindings(unanswered))).summary).toContain("no final read of key");
});

test("a weak run is unknown, unless the user asks another question", async () => {
  const { verdict, text } = await ran({ requirements: { completed_operations: 10_000 } });
  expect([verdict.valid, (await checked(text, "--model", "kv")).valid]).toEqual(["unknown", true]);
});

test.for([builtIn.register, builtIn.listAppend])(
  "the history.edn of an unknown run of $name is not valid",
  async (workload) => {
    const weak = { ...baseTest, workload, requirements: { completed_operations: 10_000 } };
    const { cwd, minos } = folderWith({});
    const { directory } = await run(weak, { results: cwd });
    expect(unwrapped((await minos("check", directory.ednFile)).out)).toContain(
      "the run that wrote this file was not valid",
    );
    expect((await minos("check", directory.ednFile, "--field", "minos/verdict=ignored")).code).toBe(0);
  },
);

test("a run that a failure of the cluster cuts short is unknown, whatever the question", async () => {
  const on: Backend = {
    ...baseTest.on,
    async create(options) {
      const cluster = await baseTest.on.create(options);
      const onEvent = cluster.onEvent.bind(cluster);
      return Object.assign(cluster, {
        onEvent: ((listener) => {
          fail = () => listener({ type: "error", detail: "the engine has stopped", endsRun: true });
          return onEvent(listener);
        }) satisfies typeof onEvent,
      });
    },
  };
  let fail = (): void => undefined;
  const checker: Checker = { ...saying({ valid: true }), checkPrefix: () => (fail(), { valid: true }) };
  const { verdict, text } = await ran({ on, system: { ...system, checker }, load: { ...load, timeLimitMs: 5_000 } });
  expect(verdict.summary).toContain("the engine has stopped");
  expect((await checked(text, "--model", "kv")).summary).toContain("the engine has stopped");
  expect((await checked(withoutFindings(text), "--model", "kv")).summary).toContain("before its final reads");
});

test("the result of a user's checker counts, also under a built-in name and with values that JSON lacks", async () => {
  const violations = [{ class: "odd", message: "It is odd.", key: 7n, timeNs: 8n }];
  const checker = saying({ valid: false, violations, details: { total: 9n } } as unknown as Result);
  const { verdict } = await ran({ system: { ...system, checker } });
  expect(verdict.violations).toMatchObject([{ key: "7", timeNs: 8 }]);
  expect(verdict.checkers.map(({ details }) => details)).toContainEqual({ total: "9" });
});

test("a checker that changes its operations hides nothing from the next one", async () => {
  const forgetful: Checker = {
    name: "forgetful",
    check({ operations }) {
      for (const one of operations) Object.assign(one, { function: "get", input: null, output: null });
      return { valid: true };
    },
  };
  const workload = { ...builtIn.register, checker: all(forgetful, builtIn.register.checker) };
  const { verdict } = await ran({
    system: withCanary(system, "read-from-nowhere"),
    workload,
    load: { ...load, ratePerS: 300 },
  });
  expect(verdict.checkers.slice(0, 2).map(({ valid }) => valid)).toEqual([true, false]);
});

test("an interrupted run is unknown", async () => {
  const stop = new AbortController();
  const checker: Checker = { ...saying({ valid: true }), checkPrefix: () => (stop.abort(), { valid: true }) };
  const { verdict } = await ran({ system: { ...system, checker }, load: { ...load, timeLimitMs: 5_000 } }, stop.signal);
  expect(verdict.unknown[0]?.code).toBe("interrupted");
});

// The store lacks the functions of some workloads, such as those of a queue.
const names = [...allWorkloads().values()]
  .filter(({ functions }) => functions.every((name) => system.functions.includes(name)))
  .map(({ name }) => name);
const args = ["--on", "simulation", "--seed", "3", "--json"];

async function expectSameOfCommand(files: Readonly<Record<string, string>>, ...more: readonly string[]): Promise<void> {
  const { minos, cwd } = folderWith(files);
  const { code } = await minos("run", ...args, ...more);
  const latest = join(cwd, "results", "latest");
  const verdict = JSON.parse(readFileSync(join(latest, "verdict.json"), "utf8")) as Verdict;
  await expectSameVerdict(verdict, join(latest, "history.jsonl"));
  writeFileSync(join(latest, "verdict.json"), "");
  expect((await minos("check", latest)).code).toBe(code);
}

if (isNightly)
  describe.each(names)("the workload %s", (name) => {
    const size = ["--workload", name, "--time-limit", "8s"];
    test("under faults", () => expectSameOfCommand({}, ...size));

    test.for(
      canaryNames.filter((canary) => whyNotApplicable(canary, allWorkloads().get(name)?.functions ?? []) === null),
    )("with the canary %s", (canary) => expectSameOfCommand({}, ...size, "--canary", canary));

    for (const { workload, file, find, replace } of workloadMutants)
      if (workload === name)
        test("with a mutant", () =>
          expectSameOfCommand(
            { "bug.json": JSON.stringify({ file, find, replace }) },
            ...size,
            "--mutant",
            "bug.json",
          ));
  });
