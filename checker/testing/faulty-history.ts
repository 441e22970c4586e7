// Small random histories of a faulty system, for any model. Writes get lost, repeat, are undone, or
// take effect despite a failure. Answers are stale or have a wrong field, and many outcomes are
// unknown.
import type { Random } from "../../common/index.js";
import type { HistoryEvent, JsonValue, Reading } from "../../history/index.js";
import { canonical, fieldOf } from "../common/values.js";

export const faultyModels = [
  "register",
  "cas-register",
  "kv",
  "kv-append",
  "mutex",
  "queue",
  "unordered-queue",
  "set",
  "counter",
] as const;
export type FaultyModel = (typeof faultyModels)[number];

export interface FaultyHistory {
  readonly model: FaultyModel;
  readonly initial: JsonValue;
  readonly clock: Reading["clock"];
  readonly events: readonly HistoryEvent[];
}

interface Asked {
  readonly function: string;
  readonly input: JsonValue;
}

/**
 * What a correct object does: the answer and the state afterwards. `refused`: it did not happen,
 * and says so.
 */
interface Done {
  readonly state: JsonValue;
  readonly output: JsonValue;
  readonly refused?: boolean;
}

type Kind = {
  readonly initial: readonly JsonValue[];
  ask(random: Random, value: () => JsonValue): Asked;
  act(state: JsonValue, asked: Asked, random: Random): Done;
};

const listOf = (state: JsonValue): readonly JsonValue[] =>
  Array.isArray(state) ? (state as readonly JsonValue[]) : [];
const same = (one: JsonValue, other: JsonValue): boolean => canonical(one) === canonical(other);

function cell(functions: readonly string[]): Kind {
  return {
    initial: [null, null, 0],
    ask(random, value) {
      const name = random.pick(functions);
      if (name === "cas") return { function: name, input: { expected: value(), new: value() } };
      return { function: name, input: name === "put" ? value() : null };
    },
    act(state, { function: name, input }, random) {
      const previous = random.chance(0.3) ? { previous: state } : null;
      if (name === "get") return { state, output: state };
      if (name === "put") return { state: input, output: previous };
      if (name === "delete") {
        const status = { status: state === null ? "not-found" : "ok" };
        return { state: null, output: random.chance(0.4) ? status : previous };
      }
      const isEqual = same(fieldOf(input, "expected") ?? null, state);
      const status = isEqual ? "ok" : state === null ? "not-found" : "mismatch";
      const output = random.chance(0.6) ? { status, observed: state } : { status };
      return { state: isEqual ? (fieldOf(input, "new") ?? null) : state, output };
    },
  };
}

function queueOf(take: (random: Random, length: number) => number): Kind {
  return {
    initial: [null, [7]],
    ask: (random, value) =>
      random.chance(0.5) ? { function: "enqueue", input: value() } : { function: "dequeue", input: null },
    act(state, { function: name, input }, random) {
      const elements = listOf(state);
      if (name === "enqueue") return { state: [...elements, input], output: null };
      const place = elements.length === 0 ? 0 : take(random, elements.length);
      return { state: elements.toSpliced(place, 1), output: elements[place] ?? null };
    },
  };
}

const kinds: Readonly<Record<FaultyModel, Kind>> = {
  register: cell(["get", "get", "put"]),
  "cas-register": cell(["get", "get", "put", "cas", "cas"]),
  kv: cell(["get", "get", "put", "cas", "delete"]),
  "kv-append": {
    initial: [""],
    ask(random, value) {
      const name = random.pick(["get", "get", "append", "append", "put"]);
      return { function: name, input: name === "get" ? null : `${String(value())}.` };
    },
    act(state, { function: name, input }) {
      if (name === "get") return { state, output: state };
      return { state: name === "put" ? input : `${String(state)}${String(input)}`, output: null };
    },
  },
  mutex: {
    initial: [null, null, true],
    ask: (random) => ({ function: random.pick(["acquire", "release"]), input: null }),
    act(state, { function: name }) {
      const held = state === true;
      const refused = held === (name === "acquire");
      return { state: refused ? held : !held, output: null, refused };
    },
  },
  queue: queueOf(() => 0),
  "unordered-queue": queueOf((random, length) => random.integer(0, length - 1)),
  set: {
    initial: [null, [7]],
    ask(random, value) {
      const name = random.pick(["get", "get", "add", "add", "remove", "contains"]);
      return { function: name, input: name === "get" ? null : value() };
    },
    act(state, { function: name, input }, random) {
      const elements = listOf(state);
      if (name === "get") return { state: elements, output: elements };
      const holds = elements.some((element) => same(element, input));
      if (name === "contains") return { state: elements, output: holds };
      const changes = holds === (name === "remove");
      const output = random.chance(0.3) ? changes : null;
      if (!changes) return { state: elements, output };
      return {
        state: name === "add" ? [...elements, input] : elements.filter((element) => !same(element, input)),
        output,
      };
    },
  },
  counter: {
    initial: [null, 3],
    ask: (random) =>
      random.chance(0.5) ? { function: "get", input: null } : { function: "add", input: random.pick([1, 1, 2, 5, -1]) },
    act(state, { function: name, input }, random) {
      const value = Number(state ?? 0);
      if (name === "get") return { state: value, output: value };
      const after = value + Number(input);
      return { state: after, output: random.chance(0.4) ? after : null };
    },
  },
};

interface Draft extends Asked {
  readonly process: number;
  readonly node: string | null;
  readonly key: JsonValue;
  readonly from: number;
  readonly to: number;
  readonly attempts: number;
  outcome: "ok" | "fail" | "info";
  output: JsonValue;
}

/** What a run of the object goes through: each draft once, and once more where it is done twice. */
interface Moment {
  readonly draft: Draft;
  readonly at: number;
  readonly isAgain: boolean;
}

export function faultyHistory(random: Random, model: FaultyModel = random.pick(faultyModels)): FaultyHistory {
  const kind = kinds[model];
  const initial = random.pick(kind.initial);
  const keys: readonly JsonValue[] = random.chance(0.3) ? ["x", "y"] : [null];
  const drafts = draftsOf(random, kind, keys);
  for (const key of keys)
    perform(
      random,
      kind,
      initial,
      drafts.filter((draft) => draft.key === key),
    );
  const clock = random.pick(["times", "times", "lines", "events"] as const);
  return { model, initial, clock, events: eventsOf(drafts, clock) };
}

function draftsOf(random: Random, kind: Kind, keys: readonly JsonValue[]): readonly Draft[] {
  const count = random.integer(2, 12);
  const span = random.pick([4, count, 3 * count]);
  const length = random.pick([0, 2, 5]);
  const isFresh = random.chance(0.6);
  let fresh = 1;
  const value = (): JsonValue => {
    if (random.chance(0.1)) return 0;
    if (!isFresh) return random.integer(1, 3);
    return random.chance(0.5) ? fresh++ : random.integer(1, fresh);
  };
  return Array.from({ length: count }, (_, process) => {
    const from = random.integer(0, span);
    return {
      ...kind.ask(random, value),
      process,
      node: random.pick([null, "n1", "n2"]),
      key: random.pick(keys),
      from,
      to: from + random.integer(0, length),
      attempts: random.chance(0.15) ? 2 : 1,
      outcome: random.chance(0.3) ? "info" : "ok",
      output: null,
    };
  });
}

/** The object does what it was asked, one after the other, with this chance of each fault. */
const faultChance = 0.1;

function perform(random: Random, kind: Kind, initial: JsonValue, drafts: readonly Draft[]): void {
  const moments: Moment[] = drafts.flatMap((draft) => {
    const at = draft.from + random.unit() * (draft.outcome === "info" ? 9 : draft.to - draft.from);
    const first = { draft, at, isAgain: false };
    return random.chance(faultChance) ? [first, { draft, at: at + 9 * random.unit(), isAgain: true }] : [first];
  });
  moments.sort((one, other) => one.at - other.at);
  let state = initial;
  const earlier = [initial];
  for (const { draft, isAgain } of moments) {
    if (draft.outcome === "info" && random.chance(0.4)) continue;
    if (random.chance(faultChance)) state = random.pick(earlier);
    const seen = random.chance(faultChance) ? random.pick(earlier) : state;
    const done = kind.act(seen, draft, random);
    if (!random.chance(faultChance)) state = done.state;
    earlier.push(state);
    if (isAgain || draft.outcome === "info") continue;
    draft.output = done.output;
    if (done.refused === true ? !random.chance(faultChance) : random.chance(faultChance)) draft.outcome = "fail";
  }
}

const errors = ["timeout", "no leader", "connection timed out"];

function eventsOf(drafts: readonly Draft[], clock: Reading["clock"]): readonly HistoryEvent[] {
  const events = drafts.flatMap((draft, place): readonly HistoryEvent[] => {
    const { process, node, key, input, output, outcome, attempts } = draft;
    const common = { process, function: draft.function, key };
    const call: HistoryEvent = { type: "invoke", time: draft.from, thread: process, node, input, ...common };
    if (outcome === "info" && place % 2 === 0) return [call];
    const error = outcome === "ok" ? {} : { error: errors[place % errors.length] ?? "" };
    const reported = outcome === "ok" ? output : null;
    return [call, { type: outcome, time: draft.to, output: reported, attempts, ...error, ...common }];
  });
  const isCall = ({ type }: HistoryEvent): number => (type === "invoke" ? 0 : 1);
  const timeOf = (event: HistoryEvent): number => (event.type === "header" ? 0 : event.time);
  return events
    .toSorted((one, other) => timeOf(one) - timeOf(other) || isCall(one) - isCall(other))
    .map((event, place) => {
      // Some lines are not events.
      if (event.type === "header" || clock === "times") return event;
      return { ...event, time: clock === "events" ? place + 1 : 3 * place + 5 };
    });
}
