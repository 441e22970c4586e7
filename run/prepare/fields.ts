// The schemas of `System` and `Workload`, for callers in JavaScript. They find missing, mistyped and misspelt fields:
// a run would ignore a `cheker`. Other unknown fields are allowed, because a part may keep its own state.
import * as v from "valibot";
import type { System } from "../../cluster/index.js";
import type { Workload } from "../../workloads/index.js";
import { UsageError } from "../../common/index.js";

const text = v.string("expected a string");
const flag = v.boolean("expected true or false");
const list = v.array(v.unknown(), "expected an array");
const object = v.looseObject({}, "expected an object");
const method = v.function("expected a function");
/** Any value is valid, or the code that reads it has a better message. */
const anything = v.unknown();

/** A field that the type has and its schema lacks is an error of the compiler. */
type SchemaOf<Part> = Readonly<Record<keyof Part, v.GenericSchema>>;

const optional = <const Names extends string>(schema: v.GenericSchema, ...names: readonly Names[]) =>
  v.entriesFromList(names, v.nullish(schema));

const upTo = (max: number) => v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(max)));

// prettier-ignore
const systemSchema = {
  name: text, version: text, buildHash: v.nullable(text), initialValue: anything, functions: list,
  peerAddressing: text, ports: object, stopSignal: text, timing: object, crashPatterns: list, filesToCollect: list,
  wipedNodeMayRejoin: flag, refuses: method, launch: method, status: method, groupOfKey: method, connect: method,
  ...optional(text, "settings", "confined", "clientCommand"),
  ...optional(flag, "rejectsWipedNodes", "claimsDurability", "needsSurvivor", "repeatsRequests"),
  ...optional(flag, "electsLeaders", "onlyLeaderServes", "clientsRoute", "guaranteesRecovery"),
  ...optional(list, "faults", "documentedWeaknesses", "libraryFlaws", "dataFiles", "servers", "routesTo", "buffered"),
  ...optional(object, "defaults", "damagePromise", "adminActions", "thresholds", "watchThresholds", "snapshotLines"),
  ...optional(object, "membership", "unsupportedFaults", "services"),
  ...optional(method, "setUp", "digest", "decisions", "clientsAt", "wrapDriver", "deterministic"),
  ...optional(method, "upgradeTo", "runningVersion", "completeUpgrade"),
  ...optional(v.union([flag, v.array(text)], "expected true, false or an array of node names"), "mayExit"),
  ...optional(v.number("expected a number"), "maxValueBytes"),
  ...optional(v.strictObject({ offsetMs: upTo(Infinity), drift: upTo(0.9) }, "expected { offsetMs, drift }"), "clockTolerance"),
  ...optional(anything, "checker"),
} satisfies SchemaOf<System>;

// prettier-ignore
const workloadSchema = {
  name: text, checker: anything, functions: list, problems: method, create: method,
  ...optional(text, "description"),
  ...optional(flag, "createsKeys", "hasOwnFinalReads", "dependsOnAnswers", "repeatsValues"),
  ...optional(text, "needsIsolation"),
  ...optional(list, "reads", "overwrites", "ownOptions"),
  ...optional(v.union([method, v.record(text, text)], "expected a sentence for each id"), "notTested"),
  ...optional(object, "signatures", "native", "prefers", "requirementsBeyond"),
  ...optional(method, "readsOf", "ownFaults", "requirements", "problemOfOperation"),
} satisfies SchemaOf<Workload>;

const schemas = { system: systemSchema, workload: workloadSchema, on: {}, nemesis: {} };
type Parts = Partial<Record<keyof typeof schemas, object | undefined>>;

/** Throws UsageError if the system or the workload lacks a field, or has one of the wrong type. */
export function assertFields(test: Parts): void {
  // Without its method, a value is no such part at all, or a system that can only be simulated.
  for (const [part, mainMethod, page] of [
    ["system", "launch", "system-module.md#6-fill-in-the-rest"],
    ["workload", "create", "library.md#write-a-workload"],
  ] as const) {
    const valueOf = (name: string): unknown => Reflect.get(Object(Reflect.get(Object(test), part)), name);
    if (valueOf(mainMethod) === undefined) continue;
    const fields: readonly [string, v.GenericSchema][] = Object.entries(schemas[part]);
    const missing = fields.filter(([name, { type }]) => type !== "nullish" && valueOf(name) === undefined);
    if (missing.length > 0)
      throw new UsageError(`test.${part} lacks ${missing.map(([name]) => name).join(", ")}`, `see docs/${page}`);
    for (const [name, schema] of fields) {
      const [issue] = v.safeParse(schema, valueOf(name)).issues ?? [];
      if (issue !== undefined) throw new UsageError(`test.${part}.${name}: ${issue.message}`, `see docs/${page}`);
    }
  }
}

/** A part may well have a `port` or `names` of its own. If it misspells one of these, it lacks a required field. */
const nearOwnFields = ["name", "ports"];

/** Fields under their former names, as in an old module. To ignore one could accuse a correct system. */
const renamed: Partial<Record<keyof typeof schemas, Readonly<Record<string, string>>>> = {
  system: {
    cannotTake: "unsupportedFaults",
    operations: "adminActions",
    owesRecovery: "guaranteesRecovery",
    refusesWipedNodes: "rejectsWipedNodes",
  },
  workload: { bearsKeys: "createsKeys", followsAnswers: "dependsOnAnswers" },
};

/** Throws UsageError for a field that nearly has a known name, or that holds a checker which no run would call. */
export function assertSpelling(test: Parts): void {
  for (const part of ["system", "workload", "on", "nemesis"] as const) {
    const known = Object.keys({ ...schemas[part], ...renamed[part] }).filter((name) => !nearOwnFields.includes(name));
    for (const [name, value] of Object.entries(test[part] ?? {})) {
      if (Object.hasOwn(schemas[part], name)) continue;
      const meant = known.find((one) => isNear(plain(name), plain(one), one.length < 8 ? 1 : 2));
      if (meant !== undefined)
        throw new UsageError(`test.${part}.${name}: unknown field`, `write "${renamed[part]?.[meant] ?? meant}"`);
      if ([value].flat().some(isChecker))
        throw new UsageError(
          `test.${part}.${name}: no run calls a checker in this field`,
          'make it the "checker" of the system or the workload; all(one, other) combines several',
        );
    }
  }
}

const isChecker = (value: unknown): boolean => typeof Reflect.get(Object(value), "check") === "function";

const plain = (name: string): string => name.toLowerCase().replaceAll("_", "");

/** Whether at most `edits` letters must be added, dropped, changed or swapped. */
function isNear(one: string, other: string, edits: number): boolean {
  if (one === other) return true;
  if (one[0] === other[0]) return isNear(one.slice(1), other.slice(1), edits);
  const rests = [
    [one.slice(1), other],
    [one, other.slice(1)],
    [one.slice(1), other.slice(1)],
    [one.charAt(1) + one.charAt(0) + one.slice(2), other],
  ] as const;
  return edits > 0 && rests.some(([left, right]) => isNear(left, right, edits - 1));
}
