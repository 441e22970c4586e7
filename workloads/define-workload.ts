// Workloads that users define. A user chooses the next operation; Minos provides arrivals, keys,
// pinned threads and final reads.
import { createRandom, type JsonValue, type Random } from "../history/index.js";
import { linearizable, type Checker } from "../checker/index.js";
import type { NodeName } from "../cluster/index.js";
import { generatedWorkload, nextStep, type Beginning } from "./generated-workload.js";
import type { Generator, GeneratorUpdate } from "./generator.js";
import { arrivalsOf, burstOption, pickerOf, shapeOptions } from "./load-shape.js";
import type { Workload } from "./workload.js";

/** What a client may look at when it chooses its next operation. */
export interface Choice {
  /** Seeded. A workload must not use any other source of randomness. */
  readonly random: Random;
  /** The suggested key: first each key once, then by the plan's key distribution. A burst shares one. */
  readonly key: string;
  /** Earlier operations on `key`. Write when it is 0: an unwritten key shows nothing. */
  readonly asked: number;
  readonly keys: readonly string[];
  readonly thread: number;
  /** The node that the thread is pinned to. */
  readonly node: NodeName;
  /** Earlier operations in the whole run; useful for unique values. */
  readonly count: number;
}

/** One run's load. */
export interface DefinedLoad {
  /** Chooses the next operation from `choice` and earlier answers. `key` may be any of `keys`. */
  next(choice: Choice): { readonly function: string; readonly input: JsonValue; readonly key?: string };
  /** Receives each answer, in order of arrival. */
  answered?(update: GeneratorUpdate): void;
}

/** A custom workload. Export a list of these as `workloads` from your system's module. */
export interface WorkloadDefinition {
  readonly name: string;
  readonly description: string;
  /** Judges the answers: `linearizable(model)`, your own, or `all` of several. Default: `linearizable("cas-register")`. */
  readonly checker?: Checker;
  /** The system's functions that it calls. The final reads need `get`. */
  readonly functions: readonly string[];
  /** Called once per run. Keep all state inside, so that the same seed gives the same load. */
  readonly begin: () => DefinedLoad;
}

/** Creates a workload. Throws an Error that says what the definition lacks. */
export function defineWorkload(definition: WorkloadDefinition): Workload {
  const { name, description, checker = linearizable("cas-register"), functions } = definition;
  refuse(definition);
  const table = [...shapeOptions, burstOption];
  return generatedWorkload({ name, description, checker, functions }, table, (beginning) => ({
    load: loadOf(definition, beginning),
  }));
}

function refuse({ name, description, functions, begin }: WorkloadDefinition): void {
  if (typeof name !== "string" || !/^[a-z][a-z0-9-]*$/.test(name))
    throw new Error(`a workload's name consists of lowercase letters, digits and dashes, not ${JSON.stringify(name)}`);
  if (typeof description !== "string" || description === "") throw new Error(`the workload ${name} has no description`);
  if (typeof begin !== "function") throw new Error(`the workload ${name} has no function "begin"`);
  if (!Array.isArray(functions) || !functions.includes("get"))
    throw new Error(
      `the workload ${name} needs "get" among its functions: each key is read through each node in the end`,
    );
}

function loadOf(definition: WorkloadDefinition, { keys, options: given, seed, own }: Beginning): Generator {
  const load = definition.begin();
  const random = createRandom(seed, definition.name);
  const choices = random.fork("choices");
  const arrivals = arrivalsOf(random.fork("arrivals"), given, own("burst"));
  const pick = pickerOf(given);
  const asked = new Map(keys.map((key) => [key, 0]));
  let count = 0;
  /** The operations of a burst get one key. Otherwise they would hardly overlap on a fast system. */
  let burst: { readonly intendedMs: number; readonly key: string } | null = null;
  const keyAt = (intendedMs: number): string => {
    if (burst?.intendedMs !== intendedMs || own("burst") === 1) burst = { intendedMs, key: pick(choices, keys) };
    return burst.key;
  };
  const choose = (thread: number, intendedMs: number) => {
    const node = given.nodes[thread % given.nodes.length];
    if (node === undefined) throw new Error("a run has nodes");
    const key = keys.find((one) => asked.get(one) === 0) ?? keyAt(intendedMs);
    const chosen = load.next({ random: choices, key, asked: asked.get(key) ?? 0, keys, thread, node, count });
    count += 1;
    asked.set(chosen.key ?? key, (asked.get(chosen.key ?? key) ?? 0) + 1);
    if (!definition.functions.includes(chosen.function))
      throw new Error(`the workload ${definition.name} chose "${chosen.function}", which is not one of its functions`);
    if (chosen.key !== undefined && !keys.includes(chosen.key))
      throw new Error(
        `the workload ${definition.name} chose the key ${JSON.stringify(chosen.key)}, which is not one of the run's keys`,
      );
    return { function: chosen.function, input: chosen.input, key: chosen.key ?? key };
  };
  return {
    next: (context) =>
      nextStep(arrivals, given.timeLimitMs, context, ({ threads, intendedMs }) => {
        const thread = choices.pick(threads);
        return { thread, ...choose(thread, intendedMs), intendedMs, phase: "load" };
      }),
    update(update) {
      arrivals.completed(update.operation.thread, update.nowMs);
      load.answered?.(update);
    },
    droppedArrivals: () => arrivals.dropped,
  };
}
