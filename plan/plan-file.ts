// Plan files: YAML or JSON with any fields of a plan; a stored plan.json is one too. Unknown fields
// are errors, because a misspelt one would silently take its default.
import { parse } from "yaml";
import { messageOf } from "../history/index.js";
import { checkFaults } from "../nemesis/index.js";
import { UsageError } from "../run/exit-code.js";
import { knobByName, knobs as allKnobs, parseKnob, type KnobName, type KnobValues } from "./run-flags.js";
import { floorNames, type Floors, type Plan } from "../run/plan.js";
import type { PlanFile } from "./resolve-plan.js";
import { readText } from "../run/stored-runs/store.js";

type Fields = Readonly<Record<string, unknown>>;

/** Informational fields of a stored plan. A rerun ignores them. */
const ignored = new Set(["version", "build", "floors_not_asked"]);

export function readPlanFile(path: string): PlanFile {
  return parsePlanFile(textOf(path), path);
}

/** Validates a plan file and returns its raw fields. */
export function readPlanFields(path: string): Fields {
  const text = textOf(path);
  parsePlanFile(text, path);
  return parse(text) as Fields;
}

const textOf = (path: string): string => readText(path, `the plan ${path}`);

/** Throws UsageError naming the file and the field. */
export function parsePlanFile(text: string, path: string): PlanFile {
  let value: unknown;
  try {
    value = parse(text);
  } catch (error) {
    throw new UsageError(`${path} is neither YAML nor JSON: ${messageOf(error)}`);
  }
  return planFileOf(value, path);
}

/** Like `parsePlanFile`, for a value that is already parsed. */
export function planFileOf(value: unknown, path: string): PlanFile {
  const fields = asFields(value, path);
  const knobs: KnobValues = {};
  let faults: PlanFile["faults"] = null;
  let floors: Partial<Floors> = {};
  let workloadOptions: Plan["workload"]["options"] = {};
  for (const [name, given] of Object.entries(fields)) {
    const what = `${path}: ${name}`;
    if (ignored.has(name)) continue;
    if (name === "faults") faults = faultsFrom(given, what);
    else if (name === "floors") floors = floorsFrom(given, what);
    else if (name === "checker") readChecker(given, what, knobs);
    else if (name === "workload" && typeof given === "object") {
      const workload = asFields(given, what);
      setKnob(knobs, "workload", workload.name, what);
      workloadOptions = asFields(workload.options ?? {}, `${what}.options`) as typeof workloadOptions;
    } else if (name === "nemesis" && typeof given === "object") {
      const nemesis = asFields(given, what);
      if (nemesis.name !== undefined) setKnob(knobs, "nemesis", nemesis.name, what);
      if (nemesis.faults !== undefined) faults = faultsFrom(nemesis.faults, what);
    } else setKnob(knobs, name, given, what);
  }
  return { knobs, faults, floors, workloadOptions };
}

function asFields(value: unknown, what: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new UsageError(`${what}: expected fields, got ${JSON.stringify(value)}`);
  }
  return value as Fields;
}

function setKnob(values: KnobValues, name: string, given: unknown, what: string): void {
  const knob = knobByName(name);
  if (knob === undefined) throw new UsageError(`${what}: no plan has this field`, hintForField(name));
  // A stored plan writes null where nothing was chosen.
  if (given === null) return;
  values[knob.name as KnobName] = parseKnob(knob, given, what);
}

/** Users often leave out the unit of a field, or write the name of its option. */
function hintForField(given: string): string {
  const flag = given.replaceAll("_", "-");
  const meant = allKnobs.find((knob) => knob.flag === flag || knob.name === `${given}_ms`);
  return meant === undefined ? "see docs/plans.md" : `did you mean ${meant.name}? See docs/plans.md`;
}

function faultsFrom(given: unknown, what: string): PlanFile["faults"] {
  try {
    return checkFaults(given as Parameters<typeof checkFaults>[0]);
  } catch (error) {
    throw new UsageError(`${what}: ${messageOf(error)}`);
  }
}

function floorsFrom(given: unknown, what: string): Partial<Floors> {
  const fields = asFields(given, what);
  for (const [name, value] of Object.entries(fields)) {
    if (!floorNames.some((known) => known === name)) throw new UsageError(`${what}.${name}: no such floor`);
    if (typeof value !== "number" || !(value >= 0)) throw new UsageError(`${what}.${name}: expected a number`);
  }
  return fields;
}

function readChecker(given: unknown, what: string, knobs: KnobValues): void {
  for (const [name, value] of Object.entries(asFields(given, what))) setKnob(knobs, `checker_${name}`, value, what);
}
