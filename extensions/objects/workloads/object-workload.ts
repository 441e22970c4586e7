// The common frame of the workloads that build objects out of get, put and cas: `set`, `counter`, `mutex`, `unique-ids`
// and `monotonic`. objects.ts explains how an object is stored.
//
// The load first creates each object with puts. After that, each task (task-load.ts) either reads an object, or runs
// the workload's writer on it. Minos judges both the recorded history and the one that derived.ts derives from it.
import type { Checker } from "../../../checker/index.js";
import type { ClientRequest } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import {
  answerOf,
  chainsOf,
  formOption,
  generatedWorkload,
  getOf,
  overRegisters,
  pickerOf,
  shapeOptions,
  share,
  TaskLoad,
  withFormMessage,
  type Answer,
  type LoadContext,
  type NumberOption,
  type OptionDeclaration,
  type Task,
  type TaskSource,
  type Workload,
} from "../../../workloads/index.js";
import { objectText } from "./objects.js";

/** Yields the requests of one task. It is either `Steps`, whose requests depend on the answers, or a fixed list. */
type TaskRequests = Iterator<ClientRequest, unknown, Answer>;

/**
 * Returns the requests that change the object which is stored in `keys`. `key` is the first of those keys. `known` is
 * the last answer that any client got for `key`, with which a writer may skip its read.
 */
type Writer = (key: string, known: Answer | null, keys: readonly string[]) => TaskRequests;

/** What sets one of these workloads apart. `native` is its native form, if it has one (workloads/form.ts). */
interface Specification extends Pick<Workload, "name" | "description" | "listing" | "prefers" | "native"> {
  /** The default share of tasks that only read. */
  readonly readShare: number;
  readonly options: readonly OptionDeclaration[];
  /** How many keys one object spans. Default: 1. */
  readonly keysOfObject?: (numberOption: NumberOption) => number;
  /** Returns the content of a new object, given its index among the objects. */
  readonly initialContent: (index: number) => string;
  /** Judges the objects. The answers of the store must be linearizable too. */
  readonly checker: Checker;
  /**
   * Set if clients that lose a cas retry at once, so that tasks overlap on a key however fast the system is. Otherwise
   * a run of the workload need not meet `mean_concurrency`, the requirement that operations overlap.
   */
  readonly isContended?: true;
  /** Creates the writer of one run. */
  writer(context: LoadContext & { readonly random: Random; readonly objects: Objects }): Writer;
}

const casFormMessage = "The workload built its objects from get, put and cas.";
const whyTasksMayNotOverlap = "whether tasks overlap on a key depends on the speed of the system";

/** Builds a workload whose objects are stored in registers. */
export function objectWorkload(specification: Specification): Workload {
  const { name, description, listing, checker, prefers, native } = specification;
  const table = [
    share("read_share", specification.readShare, "share of the clients' turns in which they only read"),
    ...specification.options,
    ...(native === undefined ? [] : [formOption]),
    ...shapeOptions,
  ];

  const traits = {
    name,
    description,
    listing,
    ...(native === undefined
      ? { checker: overRegisters(checker) }
      : { checker: withFormMessage(overRegisters(checker), casFormMessage), native }),
    functions: ["get", "put", "cas"],
    ...(prefers === undefined ? {} : { prefers }),
    ...(specification.isContended === true ? {} : { requirementsBeyond: { mean_concurrency: whyTasksMayNotOverlap } }),
  };

  return generatedWorkload(traits, table, (loadContext) => {
    const source = (random: Random): TaskSource => new Objects(specification, loadContext, random);
    return { load: new TaskLoad(source, loadContext, name, loadContext.numberOption("read_share")) };
  });
}

/**
 * Creates a task that sends the requests until they end, or until one is not `ok`. `onAnswer` gets each answer, and
 * null for a request that was not `ok`.
 */
function taskOf(requests: TaskRequests, onAnswer: (answer: Answer | null, key: JsonValue) => void): Task {
  const first = requests.next();
  if (first.done === true)
    throw new Error("a task of the workload ended without a single operation, but it needs at least one");

  return {
    first: first.value,
    after(reply, step, nowMs) {
      const answer = answerOf(reply, step, nowMs);
      onAnswer(answer, step.key);
      const next = answer === null ? null : requests.next(answer);
      return next === null || next.done === true ? null : next.value;
    },
  };
}

/** An object, and how far the puts that create it have come. */
interface StoredObject {
  readonly keys: readonly string[];
  state: "missing" | "creating" | "created";
}

/** Creates the objects of a run, tracks which exist, and draws the tasks that read and change them. */
class Objects implements TaskSource {
  readonly #objects: readonly StoredObject[];
  /** For each key: the last answer that showed a string. Only a string can be a stored object. */
  readonly #lastAnswers = new Map<JsonValue, Answer>();
  readonly #pick: (objects: readonly StoredObject[]) => StoredObject;
  readonly #writer: Writer;
  #lastObjectId = 0;

  constructor(
    private readonly specification: Specification,
    loadContext: LoadContext,
    random: Random,
  ) {
    const chains = chainsOf(loadContext.keys, specification.keysOfObject?.(loadContext.numberOption) ?? 1);
    this.#objects = chains.map((keys) => ({ keys, state: "missing" }));

    const pick = pickerOf(loadContext.options);
    this.#pick = (objects) => pick(random, objects);
    this.#writer = specification.writer({ ...loadContext, random, objects: this });
  }

  /** Returns an id that no object of this run has had. */
  nextObjectId(): number {
    this.#lastObjectId += 1;
    return this.#lastObjectId;
  }

  /** Whether the object in this key has been created. */
  has(key: string): boolean {
    return this.#objects.some(({ keys, state }) => state === "created" && keys.includes(key));
  }

  /**
   * Creates a task that reads the keys of an object from the last to the first, which is the order that monotonic.ts
   * needs. The task begins at `written`, a key that was just written. If that is null, it reads all keys of a random
   * object.
   */
  read(written: JsonValue | null): Task {
    const isWritten = (key: string): boolean => key === written;
    const { keys } = this.#objects.find((object) => object.keys.some(isWritten)) ?? this.#pick(this.#objects);
    const keysToRead = written === null ? keys : keys.slice(0, keys.findIndex(isWritten) + 1);
    return this.#recordingTask(keysToRead.toReversed().map(getOf).values());
  }

  /** Creates a missing object if there is one, and otherwise changes an existing one. */
  write(): Task {
    const missing = this.#objects.find(({ state }) => state === "missing");
    if (missing !== undefined) return this.#create(missing);

    const existing = this.#objects.filter(({ state }) => state === "created");
    // No object exists yet, so read instead.
    if (existing.length === 0) return this.read(null);

    const { keys } = this.#pick(existing);
    const [key = ""] = keys;
    return this.#recordingTask(this.#writer(key, this.#lastAnswers.get(key) ?? null, keys));
  }

  /** Puts the same new id into all keys of the object. If a put is not acknowledged, a later task starts over. */
  #create(object: StoredObject): Task {
    object.state = "creating";
    const input = objectText(this.nextObjectId(), this.specification.initialContent(this.#objects.indexOf(object)));
    const puts = object.keys.map((key) => ({ function: "put", key, input }));

    return taskOf(puts.values(), (answer, key) => {
      if (answer === null) object.state = "missing";
      else if (key === object.keys.at(-1)) object.state = "created";
    });
  }

  /** Creates a task that also remembers what its answers show, so that later writers can skip their read. */
  #recordingTask(requests: TaskRequests): Task {
    return taskOf(requests, (answer, key) => {
      if (typeof answer?.seen === "string") this.#lastAnswers.set(key, answer);
    });
  }
}
