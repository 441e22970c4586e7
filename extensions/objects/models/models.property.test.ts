// The sequential models of this extension pass the conformance suite of checker/testing/model-suite.ts.
import type { JsonValue } from "../../../history/index.js";
import {
  describeModels,
  byText,
  list,
  value,
  otherValue,
  type References,
} from "../../../checker/testing/model-suite.js";
import { sequentialModels } from "./index.js";

const references: References = {
  set: {
    initial: [],
    ask: (random) => {
      const name = random.pick(["get", "add", "add", "remove", "contains"]);
      return { name, input: name === "get" ? null : value(random) };
    },
    answers: (state, { name, input }) => {
      const elements = list(state);
      const holds = elements.includes(input);
      if (name === "get") return [{ state, output: [...elements].reverse() }];
      if (name === "contains") return [{ state, output: holds }];
      const after = (
        name === "add" ? [...new Set([...elements, input])] : elements.filter((element) => element !== input)
      ).sort(byText);
      return [
        { state: after, output: null },
        { state: after, output: name === "add" ? !holds : holds },
      ];
    },
    falsify: (random, { name }, output) => {
      if (random.chance(0.6)) return output;
      return name === "get" ? random.pick<JsonValue>([[], [1], [2, 1], [1, 1]]) : random.chance(0.5);
    },
    typical: [
      ["add", 1, null, 0, 1],
      ["add", 2, null, 2, 3],
      ["get", null, [2], 4, 5],
    ],
  },
  counter: {
    initial: 0,
    ask: (random) => {
      const name = random.pick(["get", "add"]);
      return { name, input: name === "get" ? null : random.integer(-1, 2) };
    },
    answers: (state, { name, input }) => {
      if (name === "get") return [{ state, output: state }];
      const after = Number(state) + Number(input);
      return [
        { state: after, output: null },
        { state: after, output: after },
      ];
    },
    falsify: (random, { name }, output) => (random.chance(0.6) || name !== "get" ? output : random.integer(-1, 4)),
    typical: [
      ["add", 1, null, 0, 1],
      ["add", 1, null, 0, 1],
      ["get", null, 1, 2, 3],
    ],
  },
  mutex: {
    initial: null,
    ask: (random) => ({ name: random.pick(["acquire", "release"]), input: random.pick<JsonValue>(["p", "q", null]) }),
    answers: (state, { name, input }) => {
      // A lock without an owner is held by the text "null" here, so that it is not mistaken for a
      // free one.
      const owner = JSON.stringify(input);
      if (name === "acquire") return state === null ? [{ state: owner, output: null }] : [];
      const isNamed = state !== "null" && input !== null;
      return state !== null && (state === owner || !isNamed) ? [{ state: null, output: true }] : [];
    },
    falsify: (_random, _asked, output) => output,
    typical: [
      ["acquire", "p", null, 0, 1],
      ["acquire", "q", null, 2, 3],
    ],
  },
  queue: {
    initial: [],
    ask: (random) =>
      random.chance(0.5) ? { name: "enqueue", input: value(random) } : { name: "dequeue", input: null },
    answers: (state, { name, input }) => {
      const elements = list(state);
      if (name === "enqueue") return [{ state: [...elements, input], output: null }];
      return [{ state: elements.slice(1), output: elements[0] ?? null }];
    },
    falsify: (random, asked, output) =>
      asked.name === "dequeue" && random.chance(0.3) ? otherValue(random, asked, output) : output,
    typical: [
      ["enqueue", 1, null, 0, 1],
      ["enqueue", 2, null, 2, 3],
      ["dequeue", null, 2, 4, 5],
    ],
  },
  "unordered-queue": {
    initial: [],
    ask: (random) =>
      random.chance(0.5) ? { name: "enqueue", input: value(random) } : { name: "dequeue", input: null },
    answers: (state, { name, input }) => {
      const elements = list(state);
      if (name === "enqueue") return [{ state: [...elements, input], output: null }];
      if (elements.length === 0) return [{ state, output: null }];
      return elements.map((element, place) => ({ state: elements.toSpliced(place, 1), output: element }));
    },
    falsify: (random, asked, output) =>
      asked.name === "dequeue" && random.chance(0.3) ? otherValue(random, asked, output) : output,
    typical: [
      ["enqueue", 1, null, 0, 1],
      ["dequeue", null, 1, 2, 5],
      ["dequeue", null, 1, 2, 5],
    ],
  },
};

describeModels(sequentialModels, references);
