// One random history, judged while it grows and compared with a judge of each whole prefix.
import { createRandom } from "../../common/index.js";
import { History, operationsOf, type JsonValue, type Operation } from "../../history/index.js";
import { decide } from "../decide.js";
import { GrowingHistory } from "../linearizability/growing-history.js";
import { resolveModel } from "../models/index.js";
import { bruteForce } from "./brute-force.js";
import { eventsOf } from "./events-of.js";
import { clientsHistory, largerHistory, spoil } from "./larger-history.js";
import { modelHistory, spoilModel } from "./model-history.js";
import { tinyHistory } from "./tiny-history.js";

interface Drawn {
  readonly model: string;
  readonly operations: readonly Operation[];
  readonly initial: JsonValue;
  readonly isTiny?: boolean;
}

function draw(seed: number): Drawn {
  const random = createRandom(seed);
  const isSpoiled = random.chance(0.5);
  if (seed % 4 === 0) return { model: "cas-register", isTiny: true, ...tinyHistory(random) };
  if (seed % 4 === 1) {
    const model = random.pick(["kv-append", "set", "queue"] as const);
    const { operations, initial } = modelHistory(model, random);
    return { model, initial, operations: isSpoiled ? spoilModel(operations, random) : operations };
  }
  const { operations, initial } = seed % 4 === 2 ? largerHistory(random) : clientsHistory(random);
  const model = random.pick(["cas-register", "kv"]);
  return { model, initial, operations: isSpoiled ? spoil(operations, random) : operations };
}

/** Returns whether the history is wrong. Throws at the first prefix with two different verdicts. */
export function compareWhileGrowing(seed: number): boolean {
  const { model, operations, initial, isTiny = false } = draw(seed);
  const random = createRandom(seed, "checks");
  const events = eventsOf(operations, random);
  // A small margin makes many cuts that choose the wrong order.
  const growing = new GrowingHistory(resolveModel(model), initial, random.pick([0, 0, 1, 4]));
  const history = new History();
  for (let length = 1; length <= events.length; length += random.integer(1, 6)) {
    const prefix = events.slice(0, length);
    for (const event of prefix.slice(history.events.length)) history.append(event);
    const whole = operationsOf(prefix);
    const judgedAs = model === "kv" ? "cas-register" : model;
    const expected = isTiny ? bruteForce(whole, initial) !== null : decide(whole, judgedAs, { initial }).valid;
    const { valid } = growing.check(history);
    if (valid === "unknown" || expected === "unknown") continue;
    if (valid !== expected)
      throw new Error(`${valid} after ${length} events, but ${expected} as a whole (npm run fuzz -- live 1 ${seed})`);
    if (!valid) return true;
  }
  return false;
}
