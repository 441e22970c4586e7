// Tests real-time order across keys. A writer raises the keys of a chain to its version, each after
// the previous one was acknowledged. Readers go the other way. After a client sees a version at one
// key, all earlier keys must have at least that version, even in other groups.
import type { CheckerResult, Recorded } from "../checker/index.js";
import type { ClientReply, JsonValue } from "../cluster/index.js";
import type { Random } from "../history/index.js";
import { judgeDerived } from "./derived.js";
import { pickerOf } from "./load-shape.js";
import { answerOf, numberIn, objectText, parseObject, sightings, swapOf } from "./objects.js";
import { taskWorkload } from "./object-workload.js";
import { wholeNumber } from "./options.js";
import { checkRising, type Observation } from "./rising.js";
import { getOf, type Task, type TaskSource, type TaskStep } from "./task-load.js";
import type { Workload } from "./workload.js";

interface Chain {
  readonly keys: readonly string[];
  state: "no" | "being made" | "there";
}

class ChainTasks implements TaskSource {
  readonly #chains: readonly Chain[];
  readonly #pick: (chains: readonly Chain[]) => Chain;
  #made = 0;
  #version = 0;

  constructor(chains: readonly (readonly string[])[], pick: (chains: readonly Chain[]) => Chain) {
    this.#chains = chains.map((keys) => ({ keys, state: "no" }));
    this.#pick = pick;
  }

  /** Reads a chain backwards, from its last key or from the one just written. */
  read(key: JsonValue | null): Task {
    const chain = this.#chains.find(({ keys }) => keys.some((one) => one === key)) ?? this.#pick(this.#chains);
    const from = key === null ? -1 : chain.keys.findIndex((one) => one === key);
    const waiting = from === -1 ? [...chain.keys] : chain.keys.slice(0, from + 1);
    const next = (): TaskStep | null => {
      const one = waiting.pop();
      return one === undefined ? null : getOf(one);
    };
    const first = next() ?? getOf(chain.keys[0] ?? null);
    return { first, after: ({ outcome }) => (outcome === "ok" ? next() : null) };
  }

  write(): Task {
    const unmade = this.#chains.find(({ state }) => state === "no");
    if (unmade !== undefined) return this.#make(unmade);
    const there = this.#chains.filter(({ state }) => state === "there");
    return there.length === 0 ? this.read(null) : this.#raise(this.#pick(there));
  }

  /** Puts one object number into all keys. If a put is not acknowledged, the chain starts over. */
  #make(chain: Chain): Task {
    chain.state = "being made";
    this.#made += 1;
    const input = objectText(this.#made, "0");
    const waiting = chain.keys.map((key): TaskStep => ({ function: "put", key, input }));
    const first = waiting.shift() ?? getOf(null);
    return {
      first,
      after: ({ outcome }) => {
        if (outcome !== "ok") {
          chain.state = "no";
          return null;
        }
        const next = waiting.shift() ?? null;
        if (next === null) chain.state = "there";
        return next;
      },
    };
  }

  /** Raises each key to a new version. Stops at a higher version or an uncertain answer. */
  #raise({ keys }: Chain): Task {
    this.#version += 1;
    const version = this.#version;
    let place = 0;
    let made: number | null = null;
    return {
      first: getOf(keys[0] ?? null),
      after(reply: ClientReply, step: TaskStep): TaskStep | null {
        const answer = answerOf(reply, step);
        if (answer === null) return null;
        if (answer.swapped) {
          place += 1;
          const key = keys[place];
          return key === undefined ? null : getOf(key);
        }
        const object = parseObject(answer.seen);
        const there = object === null ? null : numberIn(object.rest);
        if (object === null || there === null || there >= version) return null;
        // After a late put the key belongs to another generation of the chain.
        made ??= object.made;
        if (object.made !== made) return null;
        return { ...step, function: "cas", input: { expected: answer.seen, new: objectText(made, `${version}`) } };
      },
    };
  }
}

/** Splits keys into chains of this length. The last one may be shorter. */
function chainsOf(keys: readonly string[], length: number): readonly (readonly string[])[] {
  const chains: (readonly string[])[] = [];
  for (let first = 0; first < keys.length; first += length) chains.push(keys.slice(first, first + length));
  return chains;
}

function judgeChains(chains: readonly (readonly string[])[], { operations }: Recorded): CheckerResult {
  const observations: Observation[] = [];
  const places = new Map<JsonValue, { readonly chain: number; readonly position: number }>();
  for (const [chain, keys] of chains.entries())
    for (const [position, key] of keys.entries()) places.set(key, { chain, position });
  let raised = 0;
  for (const operation of operations) {
    const place = places.get(operation.key);
    if (place === undefined) continue;
    const observe = (made: number, low: number | null, high: number | null): void => {
      if (low === null || high === null) return;
      observations.push({ operation, object: [place.chain, made], position: place.position, low, high });
    };
    for (const { made, rest } of sightings(operation)) observe(made, numberIn(rest), numberIn(rest));
    const swap = swapOf(operation);
    if (swap?.effect !== "done") continue;
    raised += 1;
    observe(swap.made, numberIn(swap.from), numberIn(swap.to));
  }
  const rising = checkRising("monotonic", "stale read", "at version", observations);
  const sentence = `Keys were raised ${raised} times, and ${rising.compared} answers were compared with earlier answers of their chain.`;
  const details = { raised, observations: observations.length, compared: rising.compared };
  return judgeDerived("monotonic", [rising], { done: raised, what: "rise of a version", sentence, details });
}

export const monotonic: Workload = taskWorkload({
  name: "monotonic",
  description:
    "Each key holds a version, and keys form chains across the groups. A writer raises the first key of a chain by cas, and each further key when the one before is acknowledged. Readers read a chain in the opposite direction.",
  readShare: 0.45,
  options: [wholeNumber("chain_keys", 4, [1, 100], "keys of one chain")],
  checker: {
    name: "monotonic",
    question: "whether each answer is at least as new as what the key, or a later key of its chain, had already shown",
    check: (run) => judgeChains(chainsOf(run.setup?.keys ?? [], Number(run.setup?.options["chain_keys"] ?? 1)), run),
  },
  source(random: Random, keys, own, options) {
    const pick = pickerOf(options);
    return new ChainTasks(chainsOf(keys, own("chain_keys")), (chains) => pick(random, chains));
  },
});
