// Writes one linearizable history of registers in the formats that Minos and Porcupine read.
import { closeSync, openSync, writeSync } from "node:fs";
import { createRandom } from "../../common/index.js";

export const registerShape = { clients: 10, keys: 256 };

interface Event {
  readonly index: number;
  readonly type: "invoke" | "ok";
  readonly process: number;
  readonly isWrite: boolean;
  readonly key: number;
  readonly value: number | null;
  readonly time: number;
  readonly callTime: number;
}

/** Half of the operations write a unique value. Each takes effect at a random moment between its call and its return. */
function* registerEvents(count: number): Generator<Event> {
  const random = createRandom(1, "registers");
  const values = Array.from({ length: registerShape.keys }, (): number | null => null);
  let index = 0;
  let time = 0;
  let called = 0;

  /** Other clients run at each `yield`. */
  function* client(process: number): Generator<Event | null, void> {
    while (called < count) {
      const isWrite = random.chance(0.5);
      const key = random.integer(0, values.length - 1);
      const callTime = time;
      const written = ++called;
      yield { index: index++, type: "invoke", process, isWrite, key, value: isWrite ? written : null, time, callTime };
      if (isWrite) values[key] = written;
      const value = values[key] ?? null;
      yield null;
      yield { index: index++, type: "ok", process, isWrite, key, value, time, callTime };
    }
  }

  const running = Array.from({ length: registerShape.clients }, (_, process) => client(process));
  for (; running.length > 0; time += 1000) {
    const chosen = random.pick(running);
    const { done, value } = chosen.next();
    if (done === true) running.splice(running.indexOf(chosen), 1);
    else if (value !== null) yield value;
  }
}

const header = {
  type: "header",
  format: "minos-history",
  version: 1,
  model: "register",
  initial: null,
  keyed: true,
  plan: "register",
  run: "bench",
  build: null,
  concurrency: registerShape.clients,
  startedAt: new Date(0).toISOString(),
  clock: { unit: "ns", origin: "run-start" },
};

const functionOf = (isWrite: boolean): string => (isWrite ? "write" : "read");

/** By format: the text before the events, and that of an event. */
const formats = {
  edn: {
    head: "",
    line: ({ index, time, type, process, isWrite, key, value }: Event) =>
      `{:index ${index}, :time ${time}, :type :${type}, :process ${process}, :f :${functionOf(isWrite)}, :value [${key} ${value ?? "nil"}]}\n`,
  },
  json: {
    head: "",
    line: ({ index, time, type, process, isWrite, key, value }: Event) =>
      `{"index":${index},"time":${time},"type":"${type}","process":${process},"f":"${functionOf(isWrite)}","value":[${key},${value}]}\n`,
  },
  minos: {
    head: `${JSON.stringify(header)}\n`,
    line({ time, type, process, isWrite, key, value }: Event) {
      const head = `{"type":"${type}","time":${time},"process":${process}`;
      const what = `"function":"${isWrite ? "put" : "get"}","key":"k${key}"`;
      return type === "invoke"
        ? `${head},"thread":${process},"node":"n${1 + (process % 5)}",${what},"input":${value},"intended":${time},"phase":"load"}\n`
        : `${head},${what},"output":${isWrite ? null : value}}\n`;
    },
  },
  // See bench/porcupine/history.go. It has one line for each operation, where the others have two.
  porcupine: {
    head: '{"model":"keyed-register"}\n',
    line: ({ time, callTime, type, process, isWrite, key, value }: Event) =>
      type === "invoke"
        ? ""
        : `{"process":${process},"function":"${functionOf(isWrite)}","key":"k${key}","value":${value ?? 0},"call":${callTime},"return":${time}}\n`,
  },
};

export type RegisterFormat = keyof typeof formats;

export function writeRegisters(format: RegisterFormat, count: number, path: string): void {
  const { head, line } = formats[format];
  const file = openSync(path, "w");
  let text = head;
  for (const event of registerEvents(count)) {
    text += line(event);
    if (text.length < 2 ** 16) continue;
    writeSync(file, text);
    text = "";
  }
  writeSync(file, text);
  closeSync(file);
}
