// Resolves the knobs of a request, and records the origin of each value.
import { randomInt } from "node:crypto";
import type { PlanDefaults } from "../cluster/index.js";
import type { JsonValue } from "../history/index.js";
import { programWorkloads, workloads, type Workload } from "../workloads/index.js";
import type { Origin } from "../run/environment.js";
import { unknownWord } from "../run/exit-code.js";
import { settingOfMutant } from "./planted-bugs.js";
import { knobs, parseKnob, type KnobName, type KnobValue, type KnobValues } from "./run-flags.js";
import type { Floors, Plan } from "../run/plan.js";

export interface PlanRequest {
  readonly flags: KnobValues;
  /** Fields of a plan file, already checked. */
  readonly file: PlanFile | null;
}

export interface PlanFile {
  readonly knobs: KnobValues;
  /** A validated schedule that replaces the drawn one. The seed decides its random parts. */
  readonly faults: readonly JsonValue[] | null;
  readonly floors: Partial<Floors>;
  readonly workloadOptions: Plan["workload"]["options"];
}

/** The knobs with their values, before the system and the cluster are known. */
export interface ResolvedKnobs {
  readonly values: Readonly<Record<KnobName, KnobValue>>;
  readonly provenance: Record<string, { value: unknown; from: Origin }>;
}

/** What the flags and the plan file say. Flags win, and `--set` adds to the file's settings. */
export function givenKnobs({ flags, file }: PlanRequest): KnobValues {
  const given = { ...file?.knobs, ...flags };
  const system = String(given.program ?? given.system ?? "store");
  const settings = [file?.knobs ?? {}, flags]
    .flatMap(({ settings: set, mutant }) => [set ?? [], mutant == null ? [] : settingOfMutant(system, String(mutant))])
    .flat()
    .join(",");
  return { ...given, ...(settings === "" ? {} : { settings }) };
}

/** `defaults` are those of the system. */
export function resolveKnobs(request: PlanRequest, defaults?: PlanDefaults): ResolvedKnobs {
  const provenance: Record<string, { value: unknown; from: Origin }> = {};
  const values = {} as Record<KnobName, KnobValue>;
  const set = (name: KnobName, value: KnobValue, from: Origin): void => {
    values[name] = value;
    provenance[name] = { value, from };
  };
  const given = givenKnobs(request);
  const ofSystem = { ...defaults } as KnobValues;
  const isProgram = typeof given.program === "string";
  const prefers = isProgram ? {} : preferencesOf(String(given.workload ?? ofSystem.workload ?? "register"));
  for (const knob of knobs) {
    const asked = given[knob.name];
    const suitable = ofSystem[knob.name];
    const preferred = prefers[knob.name];
    if (asked !== undefined) set(knob.name, asked, knob.name in request.flags ? "flag" : "plan");
    else if (preferred !== undefined) set(knob.name, preferred, "derived");
    else if (suitable !== undefined) set(knob.name, suitable, "system");
    else set(knob.name, knob.usual, "default");
  }
  if (defaults !== undefined && provenance["replication"]?.from === "default")
    set("replication", values.nodes, "system");
  if (values.seed === null) set("seed", randomInt(2 ** 32 - 1), "derived");
  if (values.concurrency === null) set("concurrency", 3 * Number(values.nodes), "derived");
  if (typeof values.concurrency === "string") {
    const threads = Number.parseInt(values.concurrency, 10) * Number(values.nodes);
    const from = provenance["concurrency"]?.from ?? "derived";
    set("concurrency", parseKnob("concurrency", threads, `--concurrency ${values.concurrency}`), from);
  }
  if (values.name === null) set("name", values.workload, "derived");
  if (values.on === "auto") set("on", isProgram ? "stdio" : "local", "derived");
  return { values, provenance };
}

/** Throws UsageError for an unknown name. */
export function workloadNamed(name: string, place = "", on?: KnobValue): Workload {
  const workload = workloadsOn(on).get(name);
  if (workload !== undefined) return workload;
  throw unknownWord("workload", name, workloadsOn(on).keys(), place);
}

/** Programs have Maelstrom's workloads, and all other systems those of Minos. */
export const workloadsOn = (on?: KnobValue): typeof workloads => (on === "stdio" ? programWorkloads : workloads);

function preferencesOf(workload: string): KnobValues {
  const { keys, nodes } = workloadNamed(workload).prefers ?? {};
  return { ...(keys === undefined ? {} : { keys }), ...(nodes === undefined ? {} : { nodes }) };
}
