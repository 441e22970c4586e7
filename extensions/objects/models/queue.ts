// The models of queues with `enqueue` and `dequeue`. A dequeue on an empty queue answers null. `queue` is first in,
// first out. `unordered-queue` may answer any element, and is nondeterministic, because an indeterminate dequeue may
// have taken any of them.
//
// A "drain" is one request that empties the queue. The history has it as several dequeues with the input
// `{drain, place}`, where `drain` identifies the request and `place` numbers its dequeues. They must take effect in the
// order of their places.
import { drainPlaceOf, whyAnswerIsSuspect, type JsonValue, type Operation } from "../../../history/index.js";
import {
  anyModel,
  arrayOrEmpty,
  canonical,
  defineModel,
  listOfElements,
  type NamedModel,
} from "../../../checker/index.js";
import { judgeQueue } from "../engines/queue.js";
import { queueSpecification, unorderedQueueSpecification } from "../engines/verify-collections.js";

/** Says what is wrong with the shape of an operation, or returns null. */
export function validateQueueOperation(operation: Operation): string | null {
  const { function: name, input } = operation;
  if (name === "enqueue")
    return input === null ? "enqueue needs an element other than null" : whyAnswerIsSuspect(operation);
  if (name !== "dequeue") return `function "${name}" is not one of enqueue, dequeue`;
  return input === null || drainPlaceOf(input) !== null ? null : "a dequeue takes no input";
}

const isDequeue = ({ function: name }: Pick<Operation, "function">): boolean => name === "dequeue";

type State = {
  /** The elements as canonical JSON, oldest first. The unordered queue keeps them sorted. */
  readonly elements: readonly string[];
  /** For each drain, the place of its last dequeue so far. */
  readonly drains: Readonly<Record<number, number>>;
};

const describe = ({ elements }: State): string => JSON.stringify(elements);

/**
 * The state after a dequeue with the outcome `ok` that leaves `elements`. The step is illegal if the dequeue belongs to
 * a drain that has already passed its place. `rank`, if given, is used instead of the place that the input names.
 */
function afterDequeue(elements: State["elements"], { drains }: State, input: JsonValue, rank?: number) {
  const inDrain = drainPlaceOf(input);
  if (inDrain === null) return { state: { elements, drains } };

  const place = rank ?? inDrain.place;
  if (place < (drains[inDrain.drain] ?? 0)) return "illegal";
  return { state: { elements, drains: { ...drains, [inDrain.drain]: place } } };
}

const traitsOfQueues = { functions: ["enqueue", "dequeue"], initialValues: listOfElements };

/** A first-in, first-out queue. The initial value is a list of elements, the oldest first, or null for none. */
export const queue = anyModel<State>(
  {
    name: "queue",
    initial: (value) => ({ elements: arrayOrEmpty(value).map(canonical), drains: {} }),
    step(state, { function: name, input, output, outcome }) {
      const { elements, drains } = state;
      if (name === "enqueue") return { state: { elements: [...elements, canonical(input)], drains } };
      if (outcome !== "ok") return { state: { elements: elements.slice(1), drains } };

      const isOldest = elements[0] === (output === null ? undefined : canonical(output));
      if (!isOldest) return "illegal";
      // The dequeue that finds the queue empty is the last of its drain.
      return afterDequeue(elements.slice(1), state, input, output === null ? Infinity : undefined);
    },
    identify: (state) => describe(state) + Object.entries(state.drains).join(" "),
    describe,
    validate: validateQueueOperation,
    observes: isDequeue,
    isRead: ({ function: name, input, output, outcome }) =>
      name === "dequeue" && outcome === "ok" && output === null && input === null,
  },
  {
    ...traitsOfQueues,
    directCheck: (operations, initial) => judgeQueue(operations, initial, true),
    specificationInPlace: queueSpecification,
  },
);

/** A queue that returns elements in any order. The initial value is a list, or null. */
export const unorderedQueue: NamedModel = {
  ...defineModel<State>({
    name: "unordered-queue",
    nondeterministic: true,
    initial: (value) => ({ elements: arrayOrEmpty(value).map(canonical).sort(), drains: {} }),
    step(state, operation) {
      const { elements, drains } = state;
      const { input } = operation;
      if (operation.function === "enqueue")
        return { state: { elements: [...elements, canonical(input)].sort(), drains } };

      if (operation.outcome === "info") {
        // An indeterminate dequeue may have taken any element, or nothing if the queue is empty.
        const rests = [...new Set(elements)].map((element) => elements.toSpliced(elements.indexOf(element), 1));
        return rests.length === 0 ? { state } : { states: rests.map((rest) => ({ elements: rest, drains })) };
      }

      // A drain may list its elements in any order, so they all get the rank 0. The dequeue that finds the queue empty
      // gets the rank 1, and so must come last.
      if (operation.output === null) return elements.length === 0 ? afterDequeue(elements, state, input, 1) : "illegal";
      const index = elements.indexOf(canonical(operation.output));
      return index === -1 ? "illegal" : afterDequeue(elements.toSpliced(index, 1), state, input, 0);
    },
    describe,
    validate: validateQueueOperation,
    observes: isDequeue,
  }),
  ...traitsOfQueues,
  directCheck: (operations, initial) => judgeQueue(operations, initial, false),
  specificationInPlace: unorderedQueueSpecification,
};
