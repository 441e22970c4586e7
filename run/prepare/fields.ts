// Checks the fields of a system and of a workload, for users who write JavaScript and so have no compiler to do it.
//
// `assertFields` finds fields that are missing or have the wrong type. `assertSpelling` finds unknown fields whose
// names are close to known ones: a run would silently ignore a `cheker`, and would take the default for an
// `initalValue`. Other unknown fields are allowed, because a system or a workload may keep its own state in them.
import * as v from "valibot";
import { plainCopyOf, timingOf, type TimingDescription } from "../../cluster/index.js";
import type { DescriptionWithFaults } from "../../nemesis/index.js";
import type { Workload } from "../../workloads/index.js";
import { UsageError } from "../../common/index.js";
import { optionTable } from "./options/table.js";

const text = v.string("expected a string");
const number = v.number("expected a number");
const flag = v.boolean("expected true or false");
const list = v.array(v.unknown(), "expected an array");
const object = v.looseObject({}, "expected an object");
/** What the documentation of a system says, and where. */
const quotation = v.looseObject({ message: text, source: text }, "expected { message, source }");
const method = v.function("expected a function");
/**
 * For a field in which any value is valid, or which other code checks with a better message than a schema could give.
 */
const anything = v.unknown();

/** The schema of each field, by its name. */
type Schemas = Readonly<Record<string, v.GenericSchema>>;

/** Makes the compiler ask for a schema whenever a field is added to the type. */
type SchemasOf<Type> = Readonly<Record<keyof Type, v.GenericSchema>>;

/** Gives several optional fields the same schema. */
const optional = <const Names extends string>(schema: v.GenericSchema, ...names: readonly Names[]) =>
  v.entriesFromList(names, v.nullish(schema));

const optionalNumberUpTo = (max: number) => v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(max)));

const clockTolerance = v.strictObject(
  { offsetMs: optionalNumberUpTo(Infinity), drift: optionalNumberUpTo(0.9) },
  "expected { offsetMs, drift }",
);

const timingSchemas = {
  electionTimeoutMs: number,
  ...optional(number, "bootTimeoutMs", "stopTimeoutMs", "loadAfterReturnMs", "redialMs", "leaseMs", "statusEveryMs"),
} satisfies SchemasOf<TimingDescription>;

const systemSchemas = {
  name: text,
  functions: list,
  launch: method,
  status: method,
  connect: method,
  ...optional(text, "version", "buildHash", "settings", "peerAddressing", "stopSignal", "confined", "clientCommand"),
  ...optional(flag, "wipedNodeMayRejoin", "rejectsWipedNodes", "claimsDurability", "needsSurvivor", "repeatsRequests"),
  ...optional(flag, "electsLeaders", "onlyLeaderServes", "clientsRoute", "guaranteesRecovery"),
  ...optional(list, "crashPatterns", "filesToCollect"),
  ...optional(list, "faults", "libraryFlaws", "dataFiles", "servers", "routesTo", "buffered"),
  ...optional(
    object,
    "defaults",
    "adminActions",
    "thresholds",
    "watchThresholds",
    "snapshotLines",
    "assertionPatterns",
  ),
  ...optional(object, "timing", "ports", "membership", "unsupportedFaults", "services", "clientRule"),
  ...optional(method, "refuses", "groupOfKey", "setUp", "digest", "decisions", "clientsAt", "wrapDriver"),
  ...optional(method, "deterministic", "upgradeTo", "runningVersion", "completeUpgrade"),
  ...optional(v.union([flag, v.array(text)], "expected true, false or an array of node names"), "mayExit"),
  ...optional(v.array(quotation, "expected an array"), "documentedWeaknesses"),
  ...optional(flag, "toleratesDamage"),
  ...optional(quotation, "damagePromise"),
  ...optional(number, "maxValueBytes"),
  ...optional(optionTable.speed.type.schema, "maxSpeed"),
  ...optional(flag, "shortensTimeouts"),
  ...optional(clockTolerance, "clockTolerance"),
  ...optional(anything, "initialValue", "checker"),
} satisfies SchemasOf<DescriptionWithFaults>;

const workloadSchemas = {
  name: text,
  checker: anything,
  functions: list,
  problems: method,
  create: method,
  ...optional(text, "description"),
  ...optional(
    flag,
    "createsKeys",
    "hasOwnFinalReads",
    "dependsOnAnswers",
    "repeatsValues",
    "keepsToKeys",
    "hasOwnFunctions",
    "asksRule",
    "awaitsEffects",
    "awaitsTicks",
  ),
  ...optional(text, "needsIsolation", "needsRealTime"),
  ...optional(list, "reads", "overwrites", "ownOptions", "parts"),
  ...optional(v.union([method, v.record(text, text)], "expected a sentence for each id"), "notTested"),
  ...optional(object, "listing", "signatures", "native", "withoutCas", "prefers", "requirementsBeyond"),
  ...optional(method, "readsOf", "ownFaults", "requirements", "leaseMsOf"),
  ...optional(method, "minTimeLimitMsOf", "workDoneTimesIn"),
} satisfies SchemasOf<Workload>;

/** The objects of a test that a user may have written by hand. */
interface TestParts {
  readonly system?: object | undefined;
  readonly workload?: object | undefined;
  readonly on?: object | undefined;
  readonly nemesis?: object | undefined;
}

/** Reads a field of a value that need not be an object. */
const fieldOf = (value: unknown, name: string): unknown => Reflect.get(Object(value), name);

/** Throws UsageError if the system or the workload lacks a required field, or has a field of the wrong type. */
export function assertFields(test: TestParts): void {
  // A system without `launch` can only be simulated, or is no system at all, which `checkTest` reports.
  const system = fieldOf(test, "system");
  if (fieldOf(system, "launch") !== undefined) {
    const hint = "see docs/system-module.md#the-required-fields";
    assertFits(system, systemSchemas, "test.system", hint);
    assertFits(timingOf(system as DescriptionWithFaults), timingSchemas, "test.system.timing", hint);
  }

  const workload = fieldOf(test, "workload");
  if (fieldOf(workload, "create") !== undefined)
    assertFits(workload, workloadSchemas, "test.workload", "see docs/library.md#write-a-workload");
}

/** `path` names the value in the error's message. */
function assertFits(value: unknown, schemas: Schemas, path: string, hint: string): void {
  const required = Object.keys(schemas).filter((name) => schemas[name]?.type !== "nullish");
  const missing = required.filter((name) => fieldOf(value, name) === undefined);
  if (missing.length > 0) throw new UsageError(`${path} lacks ${missing.join(", ")}`, hint);

  for (const [name, schema] of Object.entries(schemas)) {
    const [issue] = v.safeParse(schema, fieldOf(value, name)).issues ?? [];
    if (issue !== undefined) throw new UsageError(`${path}.${name}: ${issue.message}`, hint);
  }
}

/** Throws UsageError for a field that nearly has a known name, or that holds a checker which no run would call. */
export function assertSpelling({ system = {}, workload, on, nemesis }: TestParts): void {
  // The copy includes the methods that an instance inherits from its class.
  assertSpellingOf(plainCopyOf(system), systemSchemas, "test.system");
  assertSpellingOf(fieldOf(system, "timing"), timingSchemas, "test.system.timing");
  assertSpellingOf(workload, workloadSchemas, "test.workload");
  assertSpellingOf(on, {}, "test.on");
  assertSpellingOf(nemesis, {}, "test.nemesis");
}

function assertSpellingOf(part: unknown, schemas: Schemas, path: string): void {
  for (const [name, value] of Object.entries(Object(part) as object)) {
    if (Object.hasOwn(schemas, name)) continue;

    const intended = Object.keys(schemas).find((knownName) => isMisspelling(name, value, knownName));
    if (intended !== undefined) throw new UsageError(`${path}.${name}: unknown field`, `write "${intended}"`);

    if ([value].flat().some(isChecker))
      throw new UsageError(
        `${path}.${name}: Minos would never call a checker in this field`,
        'make it the "checker" of the system or the workload; all(one, other) combines several',
      );
  }
}

function isMisspelling(name: string, value: unknown, knownName: string): boolean {
  // A field such as `names` may well hold the object's own state, so it is not taken for a misspelt `name`. A real
  // misspelling is noticed anyway, since `name` is required.
  if (knownName === "name") return false;
  // An object may also keep a `port` or `parts` of its own, so the value must look like `ports` too.
  if (knownName === "ports" && fieldOf(value, "client") === undefined) return false;

  const maxEdits = knownName.length < 8 ? 1 : 2;
  return isWithinEdits(normalized(name), normalized(knownName), maxEdits);
}

const isChecker = (value: unknown): boolean => typeof fieldOf(value, "check") === "function";

/** Makes `initial_value` and `initialValue` equal. */
const normalized = (name: string): string => name.toLowerCase().replaceAll("_", "");

/** Whether `from` becomes `to` by at most `maxEdits` deletions, insertions, substitutions or swaps of neighbours. */
function isWithinEdits(from: string, to: string, maxEdits: number): boolean {
  if (from === to) return true;
  if (from[0] === to[0]) return isWithinEdits(from.slice(1), to.slice(1), maxEdits);
  if (maxEdits === 0) return false;

  const swapped = from.charAt(1) + from.charAt(0) + from.slice(2);
  return (
    isWithinEdits(from.slice(1), to, maxEdits - 1) ||
    isWithinEdits(from, to.slice(1), maxEdits - 1) ||
    isWithinEdits(from.slice(1), to.slice(1), maxEdits - 1) ||
    isWithinEdits(swapped, to, maxEdits - 1)
  );
}
