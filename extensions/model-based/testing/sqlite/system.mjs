// Describes server.mjs to Minos, with the model of one log. The variable BUGS chooses the planted bugs.
import { join } from "node:path";
import { withObjectModels } from "minos-suite";
import { serverOf } from "../json-lines-client.mjs";

const topics = ["a", "b", "c"];
const maxMessages = 30;

const drawNumber = ({ state: { messages }, random }) =>
  messages.length === 0 ? undefined : random.pick([messages[0], messages.at(-1), random.pick(messages)]).number;

const keeping = (state, keeps) => ({ state: { ...state, messages: state.messages.filter(keeps) } });

const log = {
  name: "log",
  initial: { last: 0, messages: [] },
  operations: {
    list: { kind: "read", step: ({ messages }) => ({ output: messages }) },
    newest: {
      kind: "read",
      weight: 2,
      draw: ({ random }) => random.pick(topics),
      step: ({ messages }, topic) => ({ output: messages.findLast((message) => message.topic === topic)?.number }),
    },
    append: {
      kind: "write",
      weight: 6,
      draw: ({ state, random, unique }) =>
        state.messages.length < maxMessages ? { topic: random.pick(topics), body: unique } : undefined,
      step({ last, messages }, message) {
        const number = last + 1;
        return { output: number, state: { last: number, messages: [...messages, { number, ...message }] } };
      },
    },
    remove: {
      kind: "write",
      weight: 2,
      draw: drawNumber,
      step: (state, removed) => keeping(state, ({ number }) => number !== removed),
    },
    trim: { kind: "write", draw: drawNumber, step: (state, upto) => keeping(state, ({ number }) => number > upto) },
    compact: { kind: "write", weight: 0.3, step: () => ({}) },
  },
};

const system = {
  name: "logs",
  version: "1.0",
  functions: ["get", "put", ...Object.keys(log.operations)],
  electsLeaders: false,
  claimsDurability: true,
  timing: { electionTimeoutMs: 300, bootTimeoutMs: 15_000, loadAfterReturnMs: 500 },
  defaults: { nodes: 1, workload: "read-write", rate_per_s: 100, concurrency: 4, operation_timeout_ms: 2_000 },
  refuses: (nodes) => (nodes === 1 ? null : "it has one node"),
  ...serverOf(join(import.meta.dirname, "server.mjs")),
};

export default withObjectModels(system, [log]);
