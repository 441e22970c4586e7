// Drives the real search with made-up bugs that need only some details of a fault, or only some writes of a program.
import { expect, test } from "vitest";
import { parseSchedule, stepsOf, trialsIn, type Step, type Trial } from "../../../nemesis/index.js";
import { inSeries, runsWith, simulatedFind } from "../../testing/simulated-find.js";
import { describeSteps } from "../steps.js";
import { planFileFor, type CandidatePlan } from "./candidate.js";
import { plannedFaults, type Find } from "./find.js";
import { Repeater } from "./repeater.js";
import { Search } from "./search.js";

/** The simulated system knows the step with this length as its fault 0. */
const common = { target: { by: "leader", group: 0 }, for_ms: 3_000 } as const;
const failedSync = { kind: "crash-point", ...common, how: "EIO", point: "sync log.#", power_cut: true } as const;

function findWith(step: Step): Find {
  const trials: readonly Trial[] = [{ family: "listed", sequences: [{ steps: [step] }] }];
  const nemesis = { name: "explore", type: "trials", options: {}, trials } as const;
  const injected = plannedFaults({ nemesis }).map((planned) => ({ ...planned, targets: ["n1", "n2", "n3"] }));
  return { ...simulatedFind, plan: { ...simulatedFind.plan, nemesis }, injected };
}

/** The plan is parsed as a run would parse it, so a simpler fault with a field of the old kind fails the test. */
const firstStepOf = (plan: CandidatePlan): Readonly<Record<string, unknown>> | undefined =>
  trialsIn(parseSchedule(plan.nemesis, null)).flatMap(stepsOf)[0];

async function shrunk(find: Find, fails: (plan: CandidatePlan) => boolean): Promise<Search> {
  const run = inSeries(runsWith({ needs: [0], rateIn: (plan) => Number(fails(plan)) }, 1));
  const search = new Search(find);
  await new Repeater(search, { budgetMs: 1_800_000, signal: new AbortController().signal, run }).shrink();
  return search;
}

async function stepLeftOf(step: Step, fails: (left: Readonly<Record<string, unknown>>) => boolean) {
  const search = await shrunk(findWith(step), (plan) => fails(firstStepOf(plan) ?? {}));
  return firstStepOf(planFileFor(search.find, search.result));
}

test("a bug that any stop provokes is left with a plain kill", async () => {
  expect(await stepLeftOf(failedSync, () => true)).toEqual({ kind: "kill", ...common });
});

test("a bug that any power cut provokes loses the crash point at which it was found", async () => {
  const left = await stepLeftOf(failedSync, ({ kind, power_cut }) => kind === "power-cut" || power_cut === true);

  expect(left).toEqual({ kind: "power-cut", ...common });
});

test("a bug that needs the failed call keeps it with its point, and loses only the power cut", async () => {
  const { power_cut: _cutsPower, ...withKill } = failedSync;

  expect(await stepLeftOf(failedSync, ({ how }) => how === "EIO")).toEqual(withKill);
});

test("a bug that needs only the point is left with a call that is held", async () => {
  const left = await stepLeftOf({ ...failedSync, live_ms: 50 }, ({ point }) => point === failedSync.point);

  expect(left).toEqual({ kind: "crash-point", ...common, how: "hold", point: failedSync.point });
});

test("the kill that replaces a power cut with kills around it takes the same nodes down", async () => {
  const left = await stepLeftOf({ kind: "power-cut", ...common, behind_ms: 500, unsynced: "drop" }, () => true);

  expect(left).toEqual({ kind: "kill", ...common, target: { by: "name", nodes: ["n1", "n2", "n3"] } });
});

test("a program keeps only the writes that its failure needs, and its steps name them", async () => {
  const modelWrites = ["delete", "publish", "purge", "update", "seal", "create"].map((name) => `stream.${name}`);
  const needed = ["stream.delete", "stream.create"];
  const find = { ...findWith({ kind: "kill", ...common }), modelWrites };

  const { best } = await shrunk(find, (plan) => needed.every((name) => plan.model_writes?.split(",").includes(name)));

  expect(describeSteps(best, find.limits.kinds).at(-1)).toBe(
    "All the while, a client reads an object, and draws its writes from stream.delete, stream.create.",
  );
});
