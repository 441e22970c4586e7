// The standard models pass the conformance suite of ../testing/model-suite.ts.
import type { Random } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";
import { describeModels, same, value, type Asked, type Answered, type References } from "../testing/model-suite.js";
import { standardModels } from "./index.js";

type Fields = { readonly [name: string]: JsonValue };

function askRegister(random: Random, names: readonly string[]): Asked {
  const name = random.pick(names);
  if (name === "get" || name === "delete") return { name, input: null };
  return { name, input: name === "put" ? value(random) : { expected: value(random), new: value(random) } };
}

function registerAnswers(state: JsonValue, { name, input }: Asked): readonly Answered[] {
  if (name === "get") return [{ state, output: state }];
  if (name === "put")
    return [
      { state: input, output: null },
      { state: input, output: { previous: state } },
    ];
  if (name === "delete")
    return [
      { state: null, output: null },
      { state: null, output: { previous: state } },
      { state: null, output: { status: state === null ? "not-found" : "ok" } },
    ];
  const { expected = null, new: replacement = null } = input as Fields;
  if (same(state, expected)) return [{ state: replacement, output: { status: "ok" } }];
  return [
    ...(state === null ? [{ state, output: { status: "not-found" } }] : []),
    { state, output: { status: "mismatch" } },
    { state, output: { status: "mismatch", observed: state } },
  ];
}

function falsifyRegister(random: Random, { name }: Asked, output: JsonValue): JsonValue {
  if (random.chance(0.6)) return output;
  if (name === "get") return random.pick<JsonValue>([null, 1, 2, 3]);
  if (name === "put") return { previous: random.pick<JsonValue>([null, 1, 2, 3]) };
  if (name === "delete") return random.pick<JsonValue>([{ status: "ok" }, { status: "not-found" }, { previous: 1 }]);
  return random.pick<JsonValue>([{ status: "ok" }, { status: "mismatch" }, { status: "not-found" }]);
}

const references: References = {
  register: {
    initial: null,
    ask: (random) => askRegister(random, ["get", "put"]),
    answers: registerAnswers,
    falsify: falsifyRegister,
    typical: [
      ["put", 1, null, 0, 1],
      ["put", 2, null, 2, 3],
      ["get", null, 1, 4, 5],
    ],
  },
  "cas-register": {
    initial: null,
    ask: (random) => askRegister(random, ["get", "put", "cas"]),
    answers: registerAnswers,
    falsify: falsifyRegister,
    typical: [
      ["put", 1, null, 0, 1],
      ["cas", { expected: 1, new: 2 }, { status: "ok" }, 2, 5],
      ["cas", { expected: 1, new: 3 }, { status: "ok" }, 2, 5],
    ],
  },
  kv: {
    initial: null,
    ask: (random) => askRegister(random, ["get", "put", "cas", "delete"]),
    answers: registerAnswers,
    falsify: falsifyRegister,
    typical: [
      ["put", 1, null, 0, 1],
      ["delete", null, null, 2, 3],
      ["get", null, 1, 4, 5],
    ],
  },
  "kv-append": {
    initial: "",
    ask: (random) => {
      const name = random.pick(["get", "put", "append", "append"]);
      return { name, input: name === "get" ? null : random.pick(["a", "b"]) };
    },
    answers: (state, { name, input }) => {
      if (name === "get") return [{ state, output: state }];
      return [{ state: name === "put" ? input : `${String(state)}${String(input)}`, output: null }];
    },
    falsify: (random, { name }, output) => (name === "get" ? random.pick<JsonValue>([output, "", "a", "ab"]) : output),
    typical: [
      ["append", "a", null, 0, 1],
      ["append", "b", null, 2, 3],
      ["get", null, "ba", 4, 5],
    ],
  },
};

describeModels(standardModels, references);
