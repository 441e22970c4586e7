// Queues with enqueue and dequeue. An empty queue returns null. `queue` is first in, first out.
// `unordered-queue` is nondeterministic, because an unknown dequeue may have taken any element.
import { refusedAnswer, type JsonValue, type Operation } from "../../history/index.js";
import { defineModel } from "./define-model.js";
import { anyModel } from "../common/model.js";
import { canonical, listOf } from "../common/values.js";

export function refusedByQueue(operation: Operation): string | null {
  const { function: name, input } = operation;
  if (name === "enqueue") return input === null ? "enqueue needs an element other than null" : refusedAnswer(operation);
  if (name !== "dequeue") return `function "${name}" is not one of enqueue, dequeue`;
  return input === null ? null : "a dequeue takes no input";
}

const isDequeue = ({ function: name }: Pick<Operation, "function">): boolean => name === "dequeue";

/** The elements as canonical JSON. The unordered queue sorts them. */
type Elements = readonly string[];

function initial(value: JsonValue): Elements {
  return listOf(value).map(canonical);
}

/** First in, first out. An initial list of elements, the oldest first, or null for none. */
export const queue = anyModel<Elements>({
  name: "queue",
  initial,
  step(state, { function: name, input, output, outcome }) {
    if (name === "enqueue") return { state: [...state, canonical(input)] };
    const [oldest] = state;
    if (outcome === "ok" && (output === null ? oldest !== undefined : oldest !== canonical(output))) return "illegal";
    return { state: state.slice(1) };
  },
  identify: (state) => JSON.stringify(state),
  refuses: refusedByQueue,
  observes: isDequeue,
  isRead: ({ function: name, output, outcome }) => name === "dequeue" && outcome === "ok" && output === null,
});

type QueueFunctions = {
  readonly enqueue: { readonly input: JsonValue; readonly output: JsonValue };
  readonly dequeue: { readonly input: null; readonly output: JsonValue };
};

/** A queue that returns elements in any order. The initial value is a list, or null. */
export const unorderedQueue = defineModel<Elements, QueueFunctions>({
  name: "unordered-queue",
  nondeterministic: true,
  initial: (value) => [...initial(value)].sort(),
  step(state, operation) {
    if (operation.function === "enqueue") return { state: [...state, canonical(operation.input)].sort() };
    if (operation.outcome === "info") {
      // It takes nothing from an empty queue.
      const rests = [...new Set(state)].map((element) => state.toSpliced(state.indexOf(element), 1));
      return rests.length === 0 ? { state } : { states: rests };
    }
    if (operation.output === null) return state.length === 0 ? { state } : "illegal";
    const place = state.indexOf(canonical(operation.output));
    return place === -1 ? "illegal" : { state: state.toSpliced(place, 1) };
  },
  refuses: refusedByQueue,
  observes: isDequeue,
});
