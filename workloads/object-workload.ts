// Shared by the workloads of sets, counters and locks. A put creates one object per key, and many
// threads read and swap it. Minos judges both the store's history and the derived history.
import { overRegisters } from "./derived.js";
import type { Checker } from "../checker/index.js";
import type { JsonValue, Random } from "../history/index.js";
import { generatedWorkload } from "./generated-workload.js";
import { pickerOf, shapeOptions } from "./load-shape.js";
import { answerOf, Objects } from "./objects.js";
import { share, type OwnOption } from "./options.js";
import { readOf, TaskLoad, type Task, type TaskSource } from "./task-load.js";
import type { Workload, WorkloadOptions } from "./workload.js";

export interface ObjectContext {
  readonly random: Random;
  readonly objects: Objects;
  /** Reads a numeric option of the workload. */
  readonly own: (name: string) => number;
}

/** Creates the task that changes a key's object. `known` is the value last seen there. */
export type ObjectWriter = (key: string, known: string | null) => Task;

export interface ObjectSpecification {
  readonly name: string;
  readonly description: string;
  /** Default of the share of tasks that only read. */
  readonly readShare: number;
  readonly options: readonly OwnOption[];
  /** What a new object of a key holds. */
  readonly empty: (key: string, place: number) => string;
  readonly prefers?: NonNullable<Workload["prefers"]>;
  /** Judges the objects. The answers of the store must be linearizable too. */
  readonly checker: Checker;
  /** Losers retry at once, so tasks overlap on a key however fast the system is. */
  readonly isContended?: true;
  writer(context: ObjectContext): ObjectWriter;
}

const oneAfterTheOther = "whether tasks overlap on a key depends on the speed of the system";

export function objectWorkload(specification: ObjectSpecification): Workload {
  return taskWorkload({
    ...specification,
    source(random, keys, own, options) {
      const objects = new Objects(keys, specification.empty);
      return new ObjectTasks(random, objects, options, specification.writer({ random, objects, own }));
    },
  });
}

export interface TaskSpecification extends Omit<ObjectSpecification, "empty" | "writer"> {
  source(random: Random, keys: readonly string[], own: (name: string) => number, options: WorkloadOptions): TaskSource;
}

export function taskWorkload(specification: TaskSpecification): Workload {
  const { name, description, checker, prefers } = specification;
  const table = [
    share("read_share", specification.readShare, "share of tasks that only read"),
    ...specification.options,
    ...shapeOptions,
  ];
  const about = {
    name,
    description,
    checker: overRegisters(checker),
    functions: ["get", "put", "cas"],
    ...(prefers === undefined ? {} : { prefers }),
    ...(specification.isContended === true ? {} : { floorsBeyond: { mean_concurrency: oneAfterTheOther } }),
  };
  return generatedWorkload(about, table, ({ keys, options, seed, own }) => {
    const source = (random: Random): TaskSource => specification.source(random, keys, own, options);
    return { load: new TaskLoad(source, options, name, seed, own("read_share")) };
  });
}

class ObjectTasks implements TaskSource {
  /** The value last seen at each key. */
  readonly #known = new Map<JsonValue, string>();
  readonly #pick: <T>(random: Random, items: readonly T[]) => T;

  constructor(
    readonly random: Random,
    readonly objects: Objects,
    options: WorkloadOptions,
    readonly writer: ObjectWriter,
  ) {
    this.#pick = pickerOf(options);
  }

  read(key: JsonValue | null): Task {
    return this.#watched(readOf(key ?? this.#pick(this.random, this.objects.keys)));
  }

  write(): Task {
    const making = this.objects.make();
    if (making !== null) return making;
    const { there } = this.objects;
    // No object exists yet, so read instead.
    if (there.length === 0) return this.read(null);
    const key = this.#pick(this.random, there);
    return this.#watched(this.writer(key, this.#known.get(key) ?? null));
  }

  #watched(task: Task): Task {
    return {
      first: task.first,
      after: (reply, step, nowMs) => {
        const seen = answerOf(reply, step)?.seen;
        if (typeof seen === "string") this.#known.set(step.key, seen);
        return task.after(reply, step, nowMs);
      },
    };
  }
}
