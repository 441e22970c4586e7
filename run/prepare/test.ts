// A test is a value: a system, where it runs, what its clients do, and what goes wrong meanwhile.
import * as v from "valibot";
import { consistencyModels, type Consistency, requirementNames, type Requirements } from "../../checker/index.js";
import { thresholdsPattern, versionsPattern, type Backend } from "../../cluster/index.js";
import type { Nemesis, DescriptionWithFaults, SystemWithFaults } from "../../nemesis/index.js";
import type { Workload } from "../../workloads/index.js";
import type { ReportSubject } from "../../reports/index.js";
import { UsageError } from "../../common/index.js";
import { assertFields, assertSpelling } from "./fields.js";
import type { KnownBug } from "./known-bugs.js";
import type { CopiedOptions } from "./options/options.js";
import { optionTable } from "./options/table.js";
import type { Plan } from "./plan.js";

/**
 * The first argument of `run`. If you leave out a field, Minos takes the value that the workload prefers. Failing that,
 * it takes the one in the system's `defaults`, and then its own default.
 */
export interface Test {
  /** The system under test (docs/system-module.md). */
  readonly system: DescriptionWithFaults;
  /** Where the nodes run, such as `local()`. */
  readonly on: Backend;
  /** What the clients do, and what judges their answers. */
  readonly workload: Workload;
  /** Draws the faults. Default: the workload's own schedule, the system's preset, or `standard`. */
  readonly nemesis?: Nemesis | undefined;
  /**
   * The versions, or images, that replace the nodes in turn, as `A,B` (docs/systems.md#test-a-rolling-upgrade). The default nemesis is then
   * `upgrade`.
   */
  readonly upgradeTo?: string | undefined;
  /** Decides the load and the faults. Default: a random one, which the plan keeps. */
  readonly seed?: number | undefined;
  /** Names the run's folder. Default: the workload's name. */
  readonly name?: string | undefined;
  /** The number of nodes. Default: 6. */
  readonly nodes?: number | undefined;
  /**
   * The number of nodes that hold copies of the same keys. Default: 3. All nodes form one group if there is only one
   * node, or if the system has `defaults` that name no `replication`.
   */
  readonly replication?: number | undefined;
  /** How long and how hard the clients work. */
  readonly load?: Load;
  /** Values for the system's `thresholds`, as `NAME=NUMBER,…`. They replace those that the seed draws. */
  readonly thresholds?: string | undefined;
  /** The system's time-outs are divided by this number, and so are the lengths of drawn faults (docs/faults.md#speed). Default: 1. */
  readonly speed?: number | undefined;
  /** What the system promises (docs/models.md#consistency-models). Default: "linearizable" or "strict-serializable". */
  readonly consistency?: Consistency | undefined;
  /** With "off", the replicas need not agree after recovery. Default: "on". */
  readonly convergence?: "on" | "off" | undefined;
  /** Replaces minimums and limits of test strength. A run that misses one is unknown (docs/verdict.md#test-strength). */
  readonly requirements?: Partial<Requirements> | undefined;
  /**
   * What the run does when it sees a violation. `end` (the default) ends it, `continue` goes on, and `freeze` pauses all
   * nodes and copies their data for inspection.
   */
  readonly onViolation?: "end" | "continue" | "freeze";
  /** The checker's limits, beyond which the verdict is unknown. Default: `timeMs` 60,000 and `memoryMb` 2,048. */
  readonly budget?: { readonly timeMs?: number | undefined; readonly memoryMb?: number | undefined };
  /** The path of a list of known bugs, or `shipped`. They stay violations (docs/hunt.md#known-bugs). */
  readonly knownBugs?: string | undefined;
  /** Options such as `system` and `settings`, which are copied unchanged into the plan so that the run can be repeated. */
  readonly labels?: CopiedOptions & Pick<Plan, "experiments">;
}

/** A test whose system has its defaults filled in (cluster/complete-system.ts). */
export interface CompleteTest extends Test {
  readonly system: SystemWithFaults;
}

/** The `load` of a test. docs/plans.md has the range of each number. */
export interface Load {
  /** How long clients load the system. Then Minos ends all faults, and makes the final reads. Default: 30,000. */
  readonly timeLimitMs?: number | undefined;
  /** Mean operations per second, of all clients together. `max`: as many as the system takes. Default: 200. */
  readonly ratePerS?: number | "max" | undefined;
  /** Client threads, at least one per node. Default: three per node. */
  readonly concurrency?: number | undefined;
  /** The number of keys. Default: 8. */
  readonly keys?: number | undefined;
  /** After this time without an answer, an operation is indeterminate. Default: 500. */
  readonly operationTimeoutMs?: number | undefined;
  /**
   * Every group must serve again within this time after the last fault has ended. If neither the test nor the system
   * states it, Minos waits for 10 s, and a longer outage is only a suspect.
   */
  readonly recoveryBoundMs?: number | undefined;
  /** The workload's own options (docs/workloads.md). */
  readonly options?: Plan["workload"]["options"] | undefined;
}

/** A test whose plan decides everything. It runs exactly as the plan says, without further checks. */
export interface PreparedTest extends Pick<CompleteTest, "system" | "on" | "workload"> {
  readonly plan: Plan;
  /** What the report says about the system. A test in code has none. */
  readonly subject?: ReportSubject;
  /** The known bugs that apply to the system. */
  readonly bugs?: readonly KnownBug[];
}

/** The schema of an optional number within the limits of an option. It also accepts `literal`, if that is given. */
function numberInRangeOf(
  { type: { min, max } }: { readonly type: { readonly min: number; readonly max: number } },
  isWhole = true,
  literal?: string,
) {
  const fits = (value: unknown): boolean =>
    value === literal ||
    (typeof value === "number" && value >= min && value <= max && (!isWhole || Number.isInteger(value)));
  const orLiteral = literal === undefined ? "" : `, or "${literal}"`;
  return v.optional(v.custom(fits, `expected a ${isWhole ? "whole " : ""}number from ${min} to ${max}${orLiteral}`));
}

/**
 * The schema of a part of a test, which is recognized by one of its methods. That is enough to catch the usual
 * mistakes: a name, a promise, or a function that was not called, in place of the part.
 */
const objectWithMethod = (method: string, example: string) =>
  v.custom((value) => typeof Reflect.get(Object(value), method) === "function", `expected ${example}`);

/** Refuses unknown fields, because a misspelt one would silently take its default. */
const strictFields = <const T extends v.ObjectEntries>(entries: T) =>
  v.strictObject(entries, ({ expected }) =>
    expected === "never" || expected === "Object"
      ? `expected only the fields ${Object.keys(entries).join(", ")}`
      : "a test needs this field",
  );

const testSchema = strictFields({
  system: v.union(
    [objectWithMethod("launch", "a system"), objectWithMethod("deterministic", "a system")],
    "expected a system, such as await store()",
  ),
  on: objectWithMethod("create", "a backend, such as local()"),
  workload: objectWithMethod("create", "a workload, such as workloads.register"),
  nemesis: v.optional(objectWithMethod("draw", 'a nemesis, such as faults("standard")')),
  upgradeTo: v.optional(v.pipe(v.string(), v.regex(versionsPattern, "expected VERSION, or VERSION,VERSION"))),
  seed: numberInRangeOf(optionTable.seed),
  name: v.optional(v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]{0,63}$/, "expected lower-case letters, digits and -"))),
  nodes: numberInRangeOf(optionTable.nodes),
  replication: numberInRangeOf(optionTable.replication),
  load: v.optional(
    strictFields({
      timeLimitMs: numberInRangeOf(optionTable.time_limit_ms, false),
      ratePerS: numberInRangeOf(optionTable.rate_per_s, false, "max"),
      concurrency: numberInRangeOf(optionTable.concurrency),
      keys: numberInRangeOf(optionTable.keys),
      operationTimeoutMs: numberInRangeOf(optionTable.operation_timeout_ms, false),
      recoveryBoundMs: numberInRangeOf(optionTable.recovery_bound_ms, false),
      options: v.optional(v.looseObject({})),
    }),
  ),
  thresholds: v.optional(v.pipe(v.string(), v.regex(thresholdsPattern, "expected NAME=NUMBER,NAME=NUMBER"))),
  speed: numberInRangeOf(optionTable.speed),
  consistency: v.optional(v.picklist(consistencyModels)),
  convergence: v.optional(optionTable.convergence.type.schema),
  requirements: v.optional(
    v.lazy(() => strictFields(v.entriesFromList(requirementNames(), v.optional(v.pipe(v.number(), v.minValue(0)))))),
  ),
  onViolation: v.optional(v.picklist(["end", "continue", "freeze"])),
  budget: v.optional(
    strictFields({
      timeMs: numberInRangeOf(optionTable.checker_time_ms, false),
      memoryMb: numberInRangeOf(optionTable.checker_memory_mb),
    }),
  ),
  knownBugs: v.optional(v.string()),
  labels: v.optional(v.looseObject({})),
});

/** Checks what the types promise, because a caller in JavaScript has no types. Throws UsageError. */
export function checkTest(test: Test): void {
  assertFields(test);
  if ("isolation" in Object(test)) throw new UsageError("test.isolation: unknown field", 'write "consistency"');

  const [issue] = v.safeParse(testSchema, test, { abortEarly: true }).issues ?? [];
  if (issue === undefined) return assertSpelling(test);

  const path = v.getDotPath(issue);
  const field = path === null ? "test" : `test.${path}`;
  throw new UsageError(`${field}: ${issue.message}`, "see docs/library.md");
}

/** Whether the test already has its plan. Throws UsageError if it also has a field that the plan would overrule. */
export function isPrepared(test: Test | PreparedTest): test is PreparedTest {
  if (!("plan" in Object(test))) return false;

  const overruled = Object.keys(testSchema.entries).find(
    (name) => name in test && !["system", "on", "workload"].includes(name),
  );
  if (overruled !== undefined)
    throw new UsageError(
      `test.${overruled} cannot be combined with a plan, which already decides it`,
      "leave the field out, or change it in the plan",
    );

  const { plan, workload } = test as PreparedTest;
  assertSpelling(test);
  if (plan.workload.name === workload.name) return true;
  throw new UsageError(`test.workload: the plan is for the workload ${plan.workload.name}, not ${workload.name}`);
}
