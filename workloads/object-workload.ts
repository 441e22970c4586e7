// Shared by the workloads of sets, counters, locks and chains. Puts create each object, and many
// threads read and swap it. Minos judges both the store's history and the derived history.
import { overRegisters } from "./derived.js";
import type { Checker } from "../checker/index.js";
import type { ClientRequest } from "../cluster/index.js";
import type { Random } from "../common/index.js";
import type { JsonValue } from "../history/index.js";
import { generatedWorkload, type Beginning } from "./generated-workload.js";
import { getOf } from "./generator.js";
import { chainsOf } from "./keys.js";
import { pickerOf, shapeOptions } from "./load-shape.js";
import { formOption, sayingForm } from "./native/form.js";
import { answerOf, objectText, type Answer } from "./objects.js";
import { share, type OwnOption } from "./options.js";
import { TaskLoad, type Task, type TaskSource } from "./task-load.js";
import type { Workload } from "./workload.js";

/** `Steps`, or a fixed list of requests. */
type Program = Iterator<ClientRequest, unknown, Answer>;

/** Changes the object in `keys`. `key` is the first of them, and `known` the last answer that showed it. */
type Writer = (key: string, known: Answer | null, keys: readonly string[]) => Program;

interface Specification extends Pick<Workload, "name" | "description" | "prefers" | "native"> {
  /** Default of the share of tasks that only read. */
  readonly readShare: number;
  readonly options: readonly OwnOption[];
  /** How many keys one object spans. Default: 1. */
  readonly keysOfObject?: (own: Beginning["own"]) => number;
  /** What a new object holds, by its place among the objects. */
  readonly empty: (place: number) => string;
  /** Judges the objects. The answers of the store must be linearizable too. */
  readonly checker: Checker;
  /** Losers retry at once, so tasks overlap on a key however fast the system is. */
  readonly isContended?: true;
  writer(context: Beginning & { readonly random: Random; readonly objects: Objects }): Writer;
}

const byCas = "The workload built its objects from get, put and cas.";
const oneAfterTheOther = "whether tasks overlap on a key depends on the speed of the system";

export function objectWorkload(specification: Specification): Workload {
  const { name, description, checker, prefers, native } = specification;
  const table = [
    share("read_share", specification.readShare, "share of tasks that only read"),
    ...specification.options,
    ...(native === undefined ? [] : [formOption]),
    ...shapeOptions,
  ];
  const about = {
    name,
    description,
    ...(native === undefined
      ? { checker: overRegisters(checker) }
      : { checker: sayingForm(overRegisters(checker), byCas), native }),
    functions: ["get", "put", "cas"],
    ...(prefers === undefined ? {} : { prefers }),
    ...(specification.isContended === true ? {} : { requirementsBeyond: { mean_concurrency: oneAfterTheOther } }),
  };
  return generatedWorkload(about, table, (beginning) => {
    const source = (random: Random): TaskSource => new Objects(specification, beginning, random);
    return { load: new TaskLoad(source, beginning, name, beginning.own("read_share")) };
  });
}

/** Runs a program until it ends, or until a step is not `ok`. `onAnswer` gets null for such a step. */
function taskOf(program: Program, onAnswer: (answer: Answer | null, key: JsonValue) => void): Task {
  const first = program.next();
  if (first.done === true) throw new Error("a task needs at least one step");
  return {
    first: first.value,
    after(reply, step, nowMs) {
      const answer = answerOf(reply, step, nowMs);
      onAnswer(answer, step.key);
      const next = answer === null ? null : program.next(answer);
      return next === null || next.done === true ? null : next.value;
    },
  };
}

interface Stored {
  readonly keys: readonly string[];
  state: "missing" | "being made" | "there";
}

/** Creates the objects of a run, tracks which exist, and draws the tasks that read and change them. */
class Objects implements TaskSource {
  readonly #all: readonly Stored[];
  /** The last answer with a text, for each key. */
  readonly #known = new Map<JsonValue, Answer>();
  readonly #pick: (objects: readonly Stored[]) => Stored;
  readonly #writer: Writer;
  #last = 0;

  constructor(
    private readonly specification: Specification,
    beginning: Beginning,
    random: Random,
  ) {
    const chains = chainsOf(beginning.keys, specification.keysOfObject?.(beginning.own) ?? 1);
    this.#all = chains.map((keys) => ({ keys, state: "missing" }));
    const pick = pickerOf(beginning.options);
    this.#pick = (objects) => pick(random, objects);
    this.#writer = specification.writer({ ...beginning, random, objects: this });
  }

  /** The number of the next object. */
  nextNumber(): number {
    return (this.#last += 1);
  }

  has(key: string): boolean {
    return this.#all.some(({ keys, state }) => state === "there" && keys.includes(key));
  }

  /** Reads an object backwards, from its last key or from the one just written. */
  read(written: JsonValue | null): Task {
    const isWritten = (key: string): boolean => key === written;
    const { keys } = this.#all.find((one) => one.keys.some(isWritten)) ?? this.#pick(this.#all);
    const wanted = written === null ? keys : keys.slice(0, keys.findIndex(isWritten) + 1);
    return this.#watched(wanted.toReversed().map(getOf).values());
  }

  write(): Task {
    const missing = this.#all.find(({ state }) => state === "missing");
    if (missing !== undefined) return this.#make(missing);
    const there = this.#all.filter(({ state }) => state === "there");
    // No object exists yet, so read instead.
    if (there.length === 0) return this.read(null);
    const { keys } = this.#pick(there);
    const [key = ""] = keys;
    return this.#watched(this.#writer(key, this.#known.get(key) ?? null, keys));
  }

  /** Puts one number into all keys of the object. If a put is not acknowledged, a later task starts over. */
  #make(object: Stored): Task {
    object.state = "being made";
    const input = objectText(this.nextNumber(), this.specification.empty(this.#all.indexOf(object)));
    return taskOf(object.keys.map((key) => ({ function: "put", key, input })).values(), (answer, key) => {
      if (answer === null) object.state = "missing";
      else if (key === object.keys.at(-1)) object.state = "there";
    });
  }

  #watched(program: Program): Task {
    return taskOf(program, (answer, key) => {
      if (typeof answer?.seen === "string") this.#known.set(key, answer);
    });
  }
}
