// Takes correct runs of a model, and damages their evidence from some trial on. No such run may be plainly valid.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { ClientAnswer } from "../../cluster/index.js";
import { cases } from "../../test/testing/cases.js";
import type { ModelOperation, ObjectModel } from "./model.js";
import { beginRun, listOperations, type Flaw, type List } from "./testing/lists.js";

const names = ["add", "pop", "list", "size", "copy"] as const;
type Name = (typeof names)[number];

const runs = fc.record({
  seed: fc.integer({ min: 1, max: 1_000_000 }),
  objects: fc.integer({ min: 1, max: 3 }),
  soundTrials: fc.integer({ min: 0, max: 2 }),
  laterTrials: fc.integer({ min: 0, max: 2 }),
  onlyLeaderServes: fc.boolean(),
  showsCatchUp: fc.boolean(),
  /** Every so many calls of `add` time out, in turn with and without an effect. */
  timeoutEvery: fc.constantFrom(Infinity, 23, 40),
});
type Run = typeof runs extends fc.Arbitrary<infer Value> ? Value : never;

/** Each audit sends each operation, so a damaged answer is asked for even without a further trial. */
function operationsOf({ showsCatchUp }: Run): Record<Name, ModelOperation<List>> {
  const hasCaughtUp = (seen: unknown, list: List) => Array.isArray(seen) && seen.at(-1) === list.at(-1);
  return {
    pop: { kind: "write", weight: 0.3, audit: () => [null], step: (list) => ({ state: list.slice(0, -1) }) },
    add: { ...listOperations.add, audit: ({ unique }) => [unique, -unique] },
    list: listOperations.list,
    size: { kind: "read", step: (list) => ({ output: list.length }) },
    copy: { ...listOperations.copy, ...(showsCatchUp && { hasCaughtUp }) },
  };
}

function correctSystem({ timeoutEvery }: Run): Flaw {
  let addCount = 0;
  return ({ function: name, input }, _node, list) => {
    if (name === "size") return { outcome: "ok", output: list.length };
    if (name === "pop") {
      list.pop();
      return { outcome: "ok" };
    }
    if (name !== "add") return undefined;

    addCount += 1;
    if (addCount % timeoutEvery !== 0) return undefined;
    if (addCount % (2 * timeoutEvery) === 0) list.push(Number(input));
    return { outcome: "info", error: "timeout" };
  };
}

/** A stall goes to the judge of progress, which never lets it pass. */
async function resultOf(chosen: Run, damage: Flaw, changes: Partial<ObjectModel<List>> = {}) {
  const run = beginRun({ objects: chosen.objects, operations: operationsOf(chosen), ...changes }, chosen);
  const correct = correctSystem(chosen);

  run.flaw = correct;
  for (let count = 0; count < chosen.soundTrials; count += 1) await run.trial();
  run.flaw = (...call) => damage(...call) ?? correct(...call);
  for (let count = 0; count < chosen.laterTrials; count += 1) await run.trial();

  const result = await run.end();
  const hasStalled = run.events.some((event) => event.type === "runner" && event.what === "stalled");
  return { isValid: result?.valid === true && !hasStalled, warnings: result?.warnings };
}

const options = { seed: 143, numRuns: cases(300, 15) };
const nodes = fc.constantFrom("n1", "n2", "n3");
const noAnswers = fc.constantFrom<ClientAnswer>(
  { outcome: "info", error: "timeout" },
  { outcome: "fail", error: "refused" },
);

async function expectNeverValid(damages: fc.Arbitrary<Flaw>): Promise<void> {
  const property = fc.asyncProperty(runs, damages, async (run, damage) => {
    const { isValid, warnings } = await resultOf(run, damage);
    expect(isValid, warnings?.join("; ")).toBe(false);
  });
  await fc.assert(property, options);
}

test("without damage, each run is valid and has no warning", async () => {
  const property = fc.asyncProperty(runs, async (run) => {
    expect(await resultOf(run, () => undefined)).toEqual({ isValid: true, warnings: [] });
  });
  await fc.assert(property, options);
});

const answering =
  (name: Name, answer: ClientAnswer): Flaw =>
  (request) =>
    request.function === name ? answer : undefined;

test("no run is valid if all answers to one operation are lost", () =>
  expectNeverValid(fc.tuple(fc.constantFrom(...names), noAnswers).map(([name, answer]) => answering(name, answer))));

test("no run is valid if all answers to one operation are garbled", () => {
  const garbage = fc.constantFrom("\ufffd", { error: 1 }, [[]], -1);
  return expectNeverValid(
    fc.tuple(fc.constantFrom(...names), garbage).map(([name, output]) => answering(name, { outcome: "ok", output })),
  );
});

test("no run is valid if one node never answers", () => {
  const silence =
    (silent: string, answer: ClientAnswer): Flaw =>
    (_request, node) =>
      node === silent ? answer : undefined;
  return expectNeverValid(fc.tuple(nodes, noAnswers).map(([node, answer]) => silence(node, answer)));
});

test("no run is valid if one replica stays different", () => {
  const changes = fc.constantFrom<(list: List) => List>(
    () => [],
    (list) => list.slice(1),
    (list) => list.slice(0, -1),
    (list) => [0, ...list],
    (list) => list.toReversed(),
  );
  const difference =
    (different: string, change: (list: List) => List): Flaw =>
    (request, node, list) =>
      request.function === "copy" && node === different ? { outcome: "ok", output: change(list) } : undefined;

  return expectNeverValid(fc.tuple(nodes, changes).map(([node, change]) => difference(node, change)));
});

test("the verdict names an operation that is never sent", async () => {
  const property = fc.asyncProperty(runs, fc.constantFrom(...names), async (run, name) => {
    const operations = operationsOf(run);
    const unsent = { ...operations[name], draw: () => undefined, audit: () => [] };

    const { warnings } = await resultOf(run, () => undefined, { operations: { ...operations, [name]: unsent } });

    expect(warnings).toContainEqual(expect.stringContaining(`never sent ${name},`));
  });
  await fc.assert(property, options);
});
