// What a file of transactions can mean, stated as simply as possible. It shares no code with the
// readers. Null: the file has no meaning, so every verdict on it is wrong.
import type { JsonValue, Outcome } from "../../../history/index.js";
import type { Sample, SampleAccess } from "./generate.js";

export type Row = Readonly<Record<string, JsonValue>>;
type Raw = readonly JsonValue[];

interface Stated {
  readonly process: number;
  outcome: Outcome;
  readonly callNs: number;
  returnNs: number;
  /** Null: the file does not say. */
  steps: readonly Raw[] | null;
}

export interface Meaning extends Sample {
  readonly hasClock: boolean;
}

const text = (value: JsonValue | undefined): string => JSON.stringify(value ?? null);
const isList = (value: unknown): value is Raw => Array.isArray(value);
const numberIn = (value: JsonValue | undefined): number =>
  typeof value === "number" ? value : typeof value === "string" && /^-?\d+$/.test(value) ? Number(value) : NaN;
const outcomeIn = (word: JsonValue | undefined) => (["ok", "fail", "info"] as const).find((one) => one === word);

function stepsIn(value: JsonValue | undefined): readonly Raw[] | null {
  const isStep = (step: JsonValue): boolean => {
    if (!isList(step)) return false;
    if (step.length === 4) return (step[0] === "w" || step[0] === "r") && !Number.isNaN(numberIn(step[3]));
    return step[0] === "r"
      ? step.length === 2 || step.length === 3
      : step.length === 3 && /^"(w|append)"$/.test(text(step[0]));
  };
  return isList(value) && value.every(isStep) ? (value as readonly Raw[]) : null;
}

function meaningOf(all: readonly Stated[], hasClock: boolean, initial: JsonValue = null): Meaning | null {
  const kept = all.map(({ outcome, steps }) => (steps ?? []).filter(([action]) => outcome === "ok" || action !== "r"));
  const has = (action: string): boolean => kept.flat().some((step) => step[0] === action);
  const isAppending =
    has("append") || (!has("w") && isList(kept.flat().find((step) => (step[2] ?? null) !== null)?.[2]));
  const numbers = new Map<string, number>();
  const numberOf = (...parts: JsonValue[]): number =>
    numbers.get(text(parts)) ?? numbers.set(text(parts), numbers.size).size - 1;
  const stepOf = ([action, key = null, value = null, version]: Raw): SampleAccess => {
    const values = action !== "r" ? [value] : value === initial ? [] : isAppending && isList(value) ? value : [value];
    const step = { isWrite: action !== "r", key: numberOf(key), values: values.map((one) => numberOf(key, one)) };
    return version === undefined ? step : { ...step, version: numberIn(version) };
  };
  const transactions = all.map((one, at) => ({ ...one, steps: (kept[at] ?? []).map(stepOf) }));
  const steps = transactions.flatMap((one) => one.steps);
  const written = steps.flatMap(({ isWrite, values }) => (isWrite ? values : []));
  // A read may give the version of its value.
  for (const read of steps.filter(({ isWrite, version }) => !isWrite && version !== undefined))
    for (const write of steps.filter(({ isWrite, values }) => isWrite && values[0] === read.values[0])) {
      write.version ??= read.version ?? NaN;
      if (write.version !== read.version) return null;
    }
  const hidesWrites = all.some(
    ({ outcome, steps: own }) =>
      outcome !== "fail" &&
      (own?.some(([action, , value]) => outcome === "info" && action !== "r" && value === null) ?? true),
  );
  if ((has("append") && has("w")) || new Set(written).size < written.length) return null;
  if (hidesWrites && steps.some(({ values }) => values.some((value) => !written.includes(value)))) return null;
  return { isList: isAppending, transactions, hasClock };
}

/** The longer list of steps, if it has the shorter one in it. A step of that may leave parts open. */
function joined(called: readonly Raw[], answered: readonly Raw[]): readonly Raw[] | null {
  const [fewer, more] = answered.length < called.length ? [[...answered], called] : [[...called], answered];
  const steps = more.map((step) => {
    const [first] = fewer;
    const parts = first?.[0] === "r" ? first.slice(0, 2) : first;
    if (parts?.every((part, at) => part === null || at >= step.length || text(part) === text(step[at])) !== true)
      return step;
    fewer.shift();
    return step[0] === "r" ? step : [...step, ...parts.slice(step.length)];
  });
  return fewer.length === 0 ? steps : null;
}

function byLines(rows: readonly Row[]): Meaning | null {
  const hasCalls = rows.some(({ type }) => type === "invoke");
  const all: Stated[] = [];
  const open = new Map<number, Stated>();
  for (const [now, { type, process: who, value }] of rows.entries()) {
    const process = numberIn(who);
    const steps = stepsIn(value);
    const outcome = outcomeIn(type);
    const isNote = type === "info" && (steps ?? []).length === 0 && (typeof who !== "number" || !open.has(process));
    if (isNote && (hasCalls || steps !== null)) continue;
    if (Number.isNaN(process) || (outcome === undefined && type !== "invoke")) return null;
    if (open.has(process) === (type === "invoke") && hasCalls) return null;
    if (steps === null && (value ?? null) !== null && (!hasCalls || type === "invoke" || type === "ok")) return null;
    const stated = open.get(process) ?? {
      process,
      outcome: "info",
      callNs: hasCalls ? now : 0,
      returnNs: Infinity,
      steps,
    };
    if (!open.delete(process)) all.push(stated);
    if (outcome === undefined) {
      open.set(process, stated);
      continue;
    }
    if (outcome === "ok" && (steps ?? []).length < (stated.steps ?? []).length) return null;
    if (steps !== null) {
      stated.steps = joined(stated.steps ?? [], steps);
      if (stated.steps === null) return null;
    }
    stated.outcome = outcome;
    if (outcome !== "info") stated.returnNs = now;
  }
  return meaningOf(all, hasCalls);
}

/** Calls and completions. Their order is that of the lines, or that of the times. */
export function meaningsOfEvents(rows: readonly Row[]): readonly (Meaning | null)[] {
  const timeOf = ({ time }: Row): number => numberIn(time);
  const sorted = rows.toSorted((one, other) => timeOf(one) - timeOf(other));
  const disagree = rows.every((row) => !Number.isNaN(timeOf(row))) && sorted.some((row, at) => row !== rows[at]);
  return disagree ? [byLines(rows), byLines(sorted)] : [byLines(rows)];
}

/** What a caller gives to `checkTransactions`. */
export function meaningOfRecords(rows: readonly Row[]): Meaning | null {
  const hasClock = rows.some(({ callNs }) => callNs !== undefined);
  const all: Stated[] = [];
  for (const { process, outcome: word, callNs, returnNs, steps } of rows) {
    const outcome = outcomeIn(word ?? (returnNs === null ? "info" : "ok"));
    if (outcome === undefined || stepsIn(steps) === null) return null;
    const times = {
      callNs: hasClock ? numberIn(callNs) : 0,
      returnNs: outcome === "info" ? Infinity : hasClock ? numberIn(returnNs) : 0,
    };
    all.push({ process: numberIn(process), outcome, ...times, steps: stepsIn(steps) });
  }
  if (all.some(({ process, callNs, returnNs }) => Number.isNaN(process) || !(callNs <= returnNs))) return null;
  return meaningOf(
    all.sort((one, other) => one.callNs - other.callNs),
    hasClock,
  );
}

interface InSession {
  readonly process: number;
  outcome: Outcome;
  readonly steps: Raw[];
}

/** A session may begin with transactions that only set up the initial values. */
function meaningOfSessions(all: readonly InSession[], initial: JsonValue): Meaning | null {
  const isSetUp = ({ steps }: InSession): boolean =>
    steps.length > 0 && steps.every(([action, , value]) => action === "w" && value === initial);
  const kept = all.filter(
    (one, at) => !all.slice(0, at + 1).every((other) => other.process !== one.process || isSetUp(other)),
  );
  return meaningOf(
    kept.map((one) => ({ ...one, callNs: 0, returnNs: 0 })),
    false,
    initial,
  );
}

const linesIn = (file: Buffer): string[] =>
  file
    .toString()
    .split("\n")
    .filter((line) => line.trim() !== "");

export function meaningOfPlume(file: Buffer): Meaning | null {
  const all = new Map<string, InSession>();
  for (const line of linesIn(file)) {
    const [, action, ...parts] = /^([rw])\((-?\d+),(-?\d+),(-?\d+),(-?\d+)\)$/.exec(line) ?? [];
    const [key = 0, value = 0, process = 0, name] = parts.map(Number);
    if (action === undefined) return null;
    const own = all.get(`${process} ${name}`) ?? { process, outcome: name === -1 ? "fail" : "ok", steps: [] };
    own.steps.push([action, key, value]);
    all.set(`${process} ${name}`, own);
  }
  return meaningOfSessions([...all.values()], 0);
}

export function meaningOfAwdit(file: Buffer): Meaning | null {
  const all: InSession[] = [{ process: 0, outcome: "ok", steps: [] }];
  for (const line of linesIn(file)) {
    const [, action, key, value] = /^([rw]) (\d+) (\d+)$/.exec(line) ?? [];
    if (action !== undefined) all.at(-1)?.steps.push([action, Number(key), Number(value)]);
    else if (!/^(-+|=+)$/.test(line)) return null;
    else all.push({ process: (all.at(-1)?.process ?? 0) + Number(line.startsWith("=")), outcome: "ok", steps: [] });
  }
  return meaningOfSessions(
    all.filter(({ steps }) => steps.length > 0),
    null,
  );
}

/** Reads numbers. After the end of the bytes, they are NaN. */
function numbersOf(file: Buffer, isLittle: boolean) {
  let at = 0;
  const byte = (): number => file[at++] ?? NaN;
  const long = (): string => {
    at += 8;
    if (at > file.length) return "NaN";
    return String(isLittle ? file.readBigInt64LE(at - 8) : file.readBigInt64BE(at - 8));
  };
  return { byte, long, left: () => file.length - at };
}

export function meaningOfDbcop(file: Buffer): Meaning | null {
  const { byte, long, left } = numbersOf(file.subarray(64), true);
  const all: InSession[] = [];
  const flags: number[] = [];
  const flag = (): boolean => flags[flags.push(byte()) - 1] === 1;
  const repeat = (work: (at: number) => void): void => {
    for (let at = 0, count = Number(long()); at < count && left() >= 0; at++) work(at);
  };
  repeat((process) =>
    repeat(() => {
      const own: InSession = { process, outcome: "fail", steps: [] };
      const failed: InSession = { process, outcome: "fail", steps: [] };
      repeat(() => {
        const step = [flag() ? "w" : "r", long(), long()];
        (flag() ? own : failed).steps.push(step);
      });
      if (flag()) own.outcome = "ok";
      all.push(own, ...(failed.steps.some(([action]) => action === "w") ? [failed] : []));
    }),
  );
  return left() === 0 && flags.every((one) => one <= 1) ? meaningOfSessions(all, "0") : null;
}

/** A value is the id of its write with the hash of its content. */
export function meaningOfCobra(logs: readonly Buffer[]): Meaning | null {
  const all: InSession[] = [];
  for (const [process, log] of logs.entries()) {
    const { byte, long, left } = numbersOf(log, false);
    for (let id: string | null = null; left() > 0;) {
      const letter = String.fromCharCode(byte());
      const own = all.at(-1);
      if (id === null || own === undefined) {
        if (letter !== "S") return null;
        id = long();
        all.push({ process, outcome: "info", steps: [] });
      } else if (letter === "C") {
        if (long() !== id) return null;
        id = null;
        own.outcome = "ok";
      } else if (letter === "R" || letter === "W") {
        if (letter === "R") long();
        const write = long();
        const key = long();
        const hash = long();
        own.steps.push([letter.toLowerCase(), key, write === String(0xbebeebee) ? null : [write, hash].join()]);
      } else return null;
    }
    if (left() < 0) return null;
  }
  return meaningOfSessions(all, null);
}
