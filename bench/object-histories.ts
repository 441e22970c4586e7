// Writes long histories of a correct set, log or bank, in Jepsen's EDN or in the format of Minos. Ten clients
// call at once, and one write in a hundred times out.
import { closeSync, openSync, writeSync } from "node:fs";
import { createRandom, type Random } from "../common/index.js";
import { type JsonValue } from "../history/index.js";

/** What `minos check` needs as `--model`. */
export const modelOfObject = { set: "set", log: "offset-log", bank: "bank" } as const;
export type ObjectKind = keyof typeof modelOfObject;

const clients = 10;

interface Drawn {
  readonly function: string;
  readonly key?: number;
  readonly input: JsonValue;
  readonly output: JsonValue;
  readonly isWrite?: boolean;
  /** Jepsen's fields of the call and of the answer. */
  readonly edn: readonly [call: string, answer: string];
}

/** Carries out the next operation of a thread. `left` operations follow. Null: the thread has nothing to do. */
type Draw = (thread: number, process: number, left: number) => Drawn | null;

const fields = (name: string, call: string, answer = call) =>
  [`:f :${name}, :value ${call}`, `:f :${name}, :value ${answer}`] as const;

/** Ten reads show all elements, the last one at the end. */
function set(count: number): Draw {
  const held: number[] = [];
  return (_thread, _process, left) => {
    if (left % Math.ceil(count / 10) === 0)
      return { function: "get", input: null, output: [...held], edn: fields("read", "nil", `#{${held.join(" ")}}`) };
    const element = held.push(held.length) - 1;
    return { function: "add", input: element, output: null, isWrite: true, edn: fields("add", `${element}`) };
  };
}

/** Jepsen's defaults: eight accounts that hold 100, and as many reads of all accounts as transfers. */
function bank(count: number, random: Random): Draw {
  const balances = [100, 0, 0, 0, 0, 0, 0, 0];
  return (_thread, _process, left) => {
    if (left >= count - 2 * clients || random.chance(0.5)) {
      const edn = fields("read", "nil", `{${balances.map((balance, account) => `${account} ${balance}`).join(", ")}}`);
      return { function: "get", input: null, output: Object.fromEntries(balances.entries()), edn };
    }
    const from = random.pick([...balances.keys()].filter((account) => balances[account] !== 0));
    const to = (from + random.integer(1, 7)) % 8;
    const amount = Math.min(random.integer(1, 5), balances[from] ?? 0);
    balances[from] = (balances[from] ?? 0) - amount;
    balances[to] = (balances[to] ?? 0) + amount;
    const edn = fields("transfer", `{:from ${from}, :to ${to}, :amount ${amount}}`);
    return { function: "transfer", input: { from, to, amount }, output: null, isWrite: true, edn };
  };
}

/**
 * As in Jepsen's tests of Kafka, new keys replace those that hold about 1,000 messages. Each client
 * polls one key. In the end, one client reads all logs again.
 */
function log(count: number, random: Random, isJepsen: boolean): Draw {
  const active = 8;
  const keySize = 1024;
  const batch = 500;
  const logs: number[][] = [];
  const keys = Array.from({ length: active }, () => logs.push([]) - 1);
  const consumers = new Map<number, { key: number; next: number }>();
  const final = { key: -1, next: 0 };
  let sent = 0;
  const assign = (assigned: readonly number[], more = ""): Drawn => {
    const edn = fields("assign", `[${assigned.join(" ")}]${more}`);
    return { function: "assign", input: null, output: null, edn };
  };
  const poll = (consumer: typeof final): Drawn => {
    const { key, next } = consumer;
    const pairs = (logs[key] ?? []).slice(next, next + batch).map((value, at) => [next + at, value]);
    consumer.next += pairs.length;
    const shown = pairs.length === 0 ? "" : `${key} [${pairs.map((pair) => `[${pair.join(" ")}]`).join(" ")}]`;
    return {
      function: "poll",
      key,
      input: next,
      output: pairs,
      edn: fields("poll", "[[:poll]]", `[[:poll {${shown}}]]`),
    };
  };
  return (thread, process, left) => {
    if (left < count / 400 + 4 * active) {
      if (thread > 0) return null;
      const isFirst = final.key < 0;
      if (isFirst) final.key = 0;
      if (isFirst && isJepsen) return assign([...logs.keys()], ", :seek-to-beginning? true");
      while (final.next === logs[final.key]?.length && final.key < logs.length - 1) {
        final.key = final.key + 1;
        final.next = 0;
      }
      return poll(final);
    }
    if (random.chance(0.5)) {
      const slot = random.integer(0, active - 1);
      const key = keys[slot] ?? 0;
      const value = sent++;
      const offset = (logs[key]?.push(value) ?? 0) - 1;
      if (offset + 1 === keySize) keys[slot] = logs.push([]) - 1;
      const edn = fields("send", `[[:send ${key} ${value}]]`, `[[:send ${key} [${offset} ${value}]]]`);
      return { function: "send", key, input: value, output: offset, isWrite: true, edn };
    }
    const key = keys[thread % active] ?? 0;
    const known = consumers.get(thread);
    const isAssigned = known?.key === key && (!isJepsen || consumers.has(~process));
    const consumer = isAssigned ? known : { key, next: known?.key === key ? known.next : 0 };
    consumers.set(thread, consumer).set(~process, consumer);
    return isAssigned || !isJepsen ? poll(consumer) : assign([key]);
  };
}

/** Writes `count` operations. `minos check FILE --model MODEL` judges them valid, with a model of `modelOfObject`. */
export function writeObjectHistory(kind: ObjectKind, format: "edn" | "minos", count: number, path: string): void {
  const random = createRandom(1, "objects");
  const draw = { set, log, bank }[kind](count, random, format === "edn");
  const processes = Array.from({ length: clients }, (_, thread) => thread);
  const file = openSync(path, "w");
  let text = "";
  let time = 0;
  let index = 0;
  const header = {
    type: "header",
    format: "minos-history",
    version: 1,
    model: modelOfObject[kind],
    initial: null,
    keyed: kind === "log",
    clock: { unit: "ns", origin: "run-start" },
    plan: "bench",
    run: "bench",
    build: null,
    concurrency: clients,
    startedAt: new Date(0).toISOString(),
  };
  if (format === "minos") text = `${JSON.stringify(header)}\n`;
  const write = (type: string, thread: number, drawn: Drawn): void => {
    const { function: name, input, output, edn } = drawn;
    const process = processes[thread];
    const key = drawn.key ?? null;
    time += 100_000;
    if (format === "edn")
      text += `{:type :${type}, ${edn[type === "ok" ? 1 : 0]}, :process ${process}, :time ${time}, :index ${index++}}\n`;
    else if (type === "invoke")
      text += `${JSON.stringify({ type, time, process, thread, node: "n1", function: name, key, input })}\n`;
    else
      text += `${JSON.stringify({ type, time, process, function: name, key, output: type === "ok" ? output : null })}\n`;
  };
  for (let left = count; left > 0;) {
    const round: { thread: number; drawn: Drawn }[] = [];
    for (const [thread, process] of processes.entries()) {
      const drawn = left === 0 ? null : draw(thread, process, left - 1);
      if (drawn === null) continue;
      left -= 1;
      write("invoke", thread, drawn);
      round.push({ thread, drawn });
    }
    for (const { thread, drawn } of round) {
      const timesOut = drawn.isWrite === true && random.chance(0.01);
      write(timesOut ? "info" : "ok", thread, drawn);
      if (timesOut) processes[thread] = (processes[thread] ?? 0) + clients;
    }
    if (left > 0 && text.length < 2 ** 20) continue;
    writeSync(file, text);
    text = "";
  }
  closeSync(file);
}
