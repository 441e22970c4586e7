// The run of a small program, which is also its regression, on a node in memory.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import type { RunSummary } from "../../../campaign/index.js";
import { simulatedFind } from "../../../campaign/testing/simulated-find.js";
import type { JsonValue } from "../../../cluster/index.js";
import type { Trial } from "../../../nemesis/index.js";
import { logModel, restart, runOnLogs, type Flaws, type RunOptions } from "../testing/logs.js";
import { experiments } from "./experiments.js";
import type { Call, SmallProgram, Task } from "./steps.js";
import { siteOf } from "./words.js";

const call = (name: string, input: JsonValue = null): Call => ({ function: name, input, node: "n1" });
const program: SmallProgram = {
  model: "log",
  steps: [call("append", 7), call("remove", 1), { fault: restart.family }, call("append", 8)],
  trials: [restart],
};
const design = program as unknown as JsonValue;

const reusesNumbers: Flaws = {
  onRestart(log) {
    log.last = log.numbers.at(-1) ?? 0;
  },
};

/** Makes the run of the regression's plan, and returns its outcome. */
async function repeated(options: RunOptions, repeatedDesign = design) {
  const plan = experiments.planToRepeat(simulatedFind.plan, [repeatedDesign]) as {
    experiments: { program: Task };
    nemesis: { trials: readonly Trial[] };
  };
  const { result, logs } = await runOnLogs({ task: plan.experiments.program, trials: plan.nemesis.trials, ...options });
  const { valid, violations, unknown = [] } = result as Pick<RunSummary, "valid" | "violations" | "unknown">;

  const summary = { valid, violations, summary: unknown[0]?.message ?? "" } as RunSummary;
  return { outcome: experiments.outcomeOf(repeatedDesign, summary), valid, logs };
}

test("with the bug, the violation has the steps in their order, and the restart between the calls", async () => {
  const { outcome } = await repeated({ flaws: reusesNumbers });

  expect(outcome).toMatchObject({
    kind: "failed",
    violation: {
      window: { site: "in the sequence append, remove, a restart, append of the model log" },
      experiment: {
        design,
        measured: { failures: 6, trials: 6 },
        steps: [
          "A client calls append 7, and gets 1.",
          "A client calls remove 1.",
          "Minos kills the system with SIGKILL, and starts it again.",
          "A client calls append 8, and the answer is 1 instead of 2.",
        ],
      },
    },
  });
});

test("after the fix, it passes, and each of its objects has had the whole program", async () => {
  const { outcome, logs } = await repeated({});

  expect(outcome.kind).toBe("passed");
  expect([...logs.values()].map(({ calls }) => calls.slice(0, 4).join(" "))).toEqual(
    Array.from({ length: 6 }, () => "append remove restart append"),
  );
});

const unreliableAppend = {
  ...logModel.operations["append"],
  isReliable: (_seen: unknown, { faults }: { faults: ReadonlySet<string> }) => faults.size === 0,
};

test.for<[string, RunOptions]>([
  ["its restart does not take effect", { flaws: { ...reusesNumbers, missesFaults: true } }],
  ["its plan has lost a trial", { trials: [restart, restart] }],
  [
    "a call gets no answer",
    { flaws: { onCall: ({ function: name }) => (name === "remove" ? { outcome: "fail", error: "no" } : undefined) } },
  ],
  ["the model excuses the wrong answer", { flaws: reusesNumbers, model: { ...logModel, excuse: () => "it may" } }],
  [
    "the model relies on no answer after a fault",
    {
      flaws: reusesNumbers,
      model: { ...logModel, operations: { ...logModel.operations, append: unreliableAppend } } as never,
    },
  ],
])("it does not pass if %s", async ([, options]) => {
  const { outcome, valid } = await repeated(options);

  expect([outcome.kind, valid]).toEqual(["missed", "unknown"]);
});

test("a model that draws no remove still gets a fixed one, and a program that must draw it does not pass", async () => {
  const remove = { ...logModel.operations["remove"], draw: () => undefined };
  const model = { ...logModel, operations: { ...logModel.operations, remove } } as typeof logModel;
  const steps = program.steps.with(1, { ...call("remove", 1), draw: { random: createRandom(1).state(), unique: 2 } });

  const fixed = await repeated({ flaws: reusesNumbers, model });
  const drawn = await repeated({ flaws: reusesNumbers, model }, { ...program, steps } as unknown as JsonValue);

  expect(fixed.outcome.kind).toBe("failed");
  expect(drawn.outcome).toEqual({ kind: "missed", why: "the model did not draw the call remove of the program" });
});

test("a wrong answer to an earlier call is a violation, but not that of the program", async () => {
  const { outcome, valid } = await repeated({ flaws: { onCall: () => ({ outcome: "ok", output: 99 }) } });

  expect([outcome.kind, valid]).toEqual(["missed", false]);
});

test("a system without the model is refused, and so is a program that ends with a fault", async () => {
  const endsWithFault = { ...program, steps: program.steps.slice(0, 3) } as unknown as JsonValue;

  await expect(repeated({ model: { ...logModel, name: "queue" } })).rejects.toThrow('unknown model "log"');
  expect(() => experiments.planToRepeat(simulatedFind.plan, [endsWithFault])).toThrow("the last step must be a call");
});

test("programs are one find if only their inputs differ, and two if their order does", () => {
  const [first, second, ...rest] = program.steps as [Call, Call, ...Call[]];

  expect(siteOf({ ...program, steps: [{ ...first, input: 9 }, second, ...rest] })).toBe(siteOf(program));
  expect(siteOf({ ...program, steps: [second, first, ...rest] })).not.toBe(siteOf(program));
});
