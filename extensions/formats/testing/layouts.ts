// Writes small histories as records of each format, and states what such records can mean after a
// change. A list of no meanings says that the records must be refused.
import type { Random } from "../../../common/index.js";
import { fieldOf, outcomes, type JsonValue, type Outcome } from "../../../history/index.js";
import { jsonToEdn } from "../../../history/edn/values.js";
import { functionsOf, isRead, type Kind, type HistoryRow } from "./small-history.js";

/** One line. A name such as `Input.Key` stands for a field of a field. */
export type Row = Readonly<Record<string, JsonValue>>;
export type Meanings = readonly (readonly HistoryRow[])[];

export interface Layout {
  rows(steps: readonly HistoryRow[], random: Random): readonly Row[];
  meanings(rows: readonly Row[], kind: Kind): Meanings;
}

const everyChoice = <Item>(lists: readonly (readonly Item[])[]): readonly (readonly Item[])[] =>
  lists.reduce<readonly (readonly Item[])[]>(
    (all, list) => all.flatMap((one) => list.map((item) => [...one, item])),
    [[]],
  );

const outcomeIn = (word: JsonValue | undefined): Outcome | undefined => outcomes.find((outcome) => outcome === word);
const lower = (word: JsonValue | undefined): string => (typeof word === "string" ? word.toLowerCase() : "");
const isPair = (value: JsonValue | undefined): boolean => Array.isArray(value) && value.length === 2;
/** A value that a file has lost can have been any. */
const anyValue: readonly JsonValue[] = [null, 1, 2, 3, 4];
const anyKey = (kind: Kind): readonly JsonValue[] => (kind === "keyed" ? ["x", "y"] : [null]);
const keyField = (name: string, { key }: HistoryRow): Row => (key === null ? {} : { [name]: key });
const isEmpty = ({ f, outcome, output }: HistoryRow): boolean => f === "dequeue" && outcome === "ok" && output === null;

function inOrder(steps: readonly HistoryRow[], rowsOf: (step: HistoryRow) => readonly [Row, Row]): readonly Row[] {
  const timed = steps.flatMap((step) =>
    rowsOf(step).map((row, at) => ({ row, time: at === 0 ? step.call : step.end })),
  );
  return timed.sort((left, right) => left.time - right.time).map(({ row }) => row);
}

type Pair = readonly [call: Row, end: Row | undefined, from: number, to: number];

/** Pairs calls and completions by their process. Null if sequential clients cannot have written them. */
function paired(rows: readonly Row[], name: string, timeOf: (row: Row, at: number) => number): readonly Pair[] | null {
  const open = new Map<JsonValue | undefined, number>();
  const pairs: Pair[] = [];
  for (const [at, row] of rows.entries()) {
    const number = open.get(row["process"]);
    const call = pairs[number ?? -1];
    // An indeterminate read says nothing, with or without its call.
    if (row["type"] === "info" && call === undefined && row[name] === "get") continue;
    if (row["type"] === "invoke" && call === undefined)
      open.set(row["process"], pairs.push([row, undefined, timeOf(row, at), Infinity]) - 1);
    else if (outcomeIn(row["type"]) === undefined || call === undefined || lower(call[0][name]) !== lower(row[name]))
      return null;
    else {
      pairs[number ?? -1] = [call[0], row, call[2], timeOf(row, at)];
      open.delete(row["process"]);
    }
  }
  return pairs;
}

/** A process that is no integer can be any. */
function withProcesses(rows: readonly Row[]): readonly (readonly Row[])[] {
  return everyChoice(
    rows.map((row) =>
      typeof row["process"] === "number" ? [row] : [0, 1, 2, 3, 4, 5].map((process) => ({ ...row, process })),
    ),
  );
}

/** Jepsen's maps, and its columns, which have no times. */
export function jepsenLayout(format: "maps" | "text" | "log"): Layout {
  return {
    rows: (steps, random) =>
      inOrder(steps, (step) => {
        const { process, f, input, output, outcome } = step;
        const common = { process, f, ...keyField("key", step) };
        const time = (ns: number): Row => (format === "maps" ? { time: ns } : {});
        const call = { type: "invoke", ...common, value: input, ...time(step.call) };
        const end = {
          type: outcome,
          ...common,
          value: isRead(f) ? output : output === false ? false : input,
          ...time(step.end),
        };
        if (isEmpty(step) && random.chance(0.5)) return [call, { ...end, type: "fail", error: "empty" }];
        return [call, outcome === "ok" ? end : { ...end, error: outcome === "info" ? "timeout" : "rejected" }];
      }),
    meanings: (changed, kind) =>
      withProcesses(changed).flatMap((rows) => {
        const byLines = paired(rows, "f", (_, at) => at);
        const byTimes = rows.every(({ time }) => /^\d+$/.test(JSON.stringify(time ?? null).replaceAll('"', "")))
          ? paired(rows, "f", ({ time }) => Number(time))
          : null;
        const isOrder = byTimes?.every(([, , from, to]) => from <= to) === true;
        return [byLines, isOrder ? byTimes : null].flatMap((pairs) =>
          pairs === null ? [] : everyChoice(pairs.map((pair) => jepsenSteps(pair, kind, format === "log"))),
        );
      }),
  };
}

function jepsenSteps([call, end, from, to]: Pair, kind: Kind, isLog: boolean): readonly HistoryRow[] {
  const f = functionsOf[kind].find((name) => name === lower(call["f"]));
  if (f === undefined) return [];
  const named = [call["key"] ?? null, end?.["key"] ?? null].filter((key) => key !== null);
  const outcome = outcomeIn(end?.["type"]) ?? "info";
  const answer = end?.["value"];
  return (named.length > 0 ? named : anyKey(kind)).flatMap((key): readonly HistoryRow[] => {
    const step = { process: 0, f, key, input: null, output: null, outcome, call: from, end: to };
    // In a log, a cas that fails without a reason has found another value.
    if (outcome === "fail" && f === "cas" && isLog && end?.["error"] === undefined)
      return [{ ...step, input: call["value"] ?? null, output: false, outcome: "ok" }];
    if (outcome === "fail")
      return [f === "dequeue" && /empty/i.test(JSON.stringify(end)) ? { ...step, outcome: "ok" } : step];
    if (isRead(f)) return [answer === undefined ? { ...step, outcome: "info" } : { ...step, output: answer }];
    // A cas takes a pair, so the word can only be its answer.
    const isAnswer = outcome === "ok" && (answer === false || (f === "cas" && answer === "false"));
    // In place of the value, an indeterminate operation may have its reason.
    const isReason = outcome === "info" && (answer === false || typeof answer === "string");
    const given = [call["value"] ?? null, isAnswer || isReason ? null : (answer ?? null)].filter(
      (value) => value !== null,
    );
    const inputs = given.length > 0 ? given : call["value"] === undefined ? anyValue : [null];
    if (f === "cas") return inputs.filter(isPair).map((input) => ({ ...step, input, output: !isAnswer }));
    return inputs.map((input) => ({ ...step, input, outcome: isAnswer ? "fail" : outcome }));
  });
}

const inputOf = ({ f, input }: HistoryRow): JsonValue => {
  const [expected = null, next = null] = Array.isArray(input) ? (input as JsonValue[]) : [];
  return f === "cas" ? { expected, new: next } : input;
};
const outputOf = ({ f, output, outcome }: HistoryRow): JsonValue =>
  f === "cas" && outcome === "ok" ? { status: output === true ? "ok" : "mismatch" } : output;
const endOf = (step: HistoryRow, name: string, random: Random): Row =>
  isEmpty(step) && random.chance(0.5) ? { [name]: "fail", error: "empty" } : { [name]: step.outcome };

/** The meanings of an operation in Minos' own fields. */
function ownSteps(row: Row, outcome: Outcome, call: number, end: number, kind: Kind): readonly HistoryRow[] {
  const f = functionsOf[kind].find((name) => name === row["function"]);
  const step = { process: 0, f: f ?? "", key: null, input: null, output: null, outcome, call, end };
  const isEmptyQueue = f === "dequeue" && /^"empty"$/i.test(JSON.stringify(row["error"] ?? null));
  if (outcome === "fail") return [isEmptyQueue ? { ...step, outcome: "ok" } : step];
  if (f === undefined) return [];
  const { key, input, output } = row;
  const pair = [fieldOf(input, "expected"), fieldOf(input, "new")].filter((value) => value !== undefined);
  const inputs = isRead(f) ? [null] : f === "cas" ? [pair].filter(isPair) : input === undefined ? anyValue : [input];
  const status = fieldOf(output, "status");
  const answers =
    f === "cas"
      ? status === undefined
        ? [true, false]
        : [status === "ok"]
      : output === undefined
        ? anyValue
        : [output];
  // An add to a set may answer that the element was there.
  const isKnown = kind === "set" && f === "add" && output === false;
  // An add to a counter may answer the new total.
  const isTotal = kind === "counter" && f === "add" && typeof output === "number";
  const outputs = outcome === "ok" && (isRead(f) || f === "cas" || isKnown || isTotal) ? answers : [null];
  const ends: readonly Outcome[] =
    !isRead(f) && !isKnown && output === false && outcome === "ok" ? ["ok", "fail"] : [outcome];
  return (key === undefined ? anyKey(kind) : [key]).flatMap((one) =>
    inputs.flatMap((given) =>
      outputs.flatMap((answer) =>
        ends.map((last) => ({ ...step, key: one, input: given, output: answer, outcome: last })),
      ),
    ),
  );
}

/** The events of Minos, in a file or in memory. */
export const eventLayout: Layout = {
  rows: (steps, random) =>
    inOrder(steps, (step) => {
      const common = { process: step.process, function: step.f, key: step.key };
      return [
        { type: "invoke", time: step.call, ...common, thread: 0, node: null, input: inputOf(step) },
        { ...endOf(step, "type", random), time: step.end, ...common, output: outputOf(step) },
      ];
    }),
  meanings: (changed, kind) =>
    withProcesses(changed).flatMap((rows) => {
      const pairs = paired(rows, "function", ({ time }) => (typeof time === "number" ? time : NaN));
      if (pairs === null || !pairs.every(([, , from, to]) => from <= to)) return [];
      const stepsOf = ([call, end, from, to]: Pair) => {
        const { output: _output, error: _error, ...asked } = call;
        const { input: _input, ...answered } = end ?? {};
        return ownSteps({ ...answered, ...asked }, outcomeIn(end?.["type"]) ?? "info", from, to, kind);
      };
      return everyChoice(pairs.map(stepsOf));
    }),
};

/** The operations that `check` takes. */
export const operationLayout: Layout = {
  rows: (steps, random) =>
    steps.map((step) => ({
      process: step.process,
      function: step.f,
      ...keyField("key", step),
      input: inputOf(step),
      output: outputOf(step),
      ...endOf(step, "outcome", random),
      callNs: step.call,
      returnNs: step.outcome === "info" ? null : step.end,
    })),
  meanings: (rows, kind) =>
    everyChoice(
      rows.map((row) => {
        const { callNs, returnNs } = row;
        const outcome = outcomeIn(row["outcome"] ?? (returnNs === null ? "info" : "ok"));
        if (outcome === undefined || typeof callNs !== "number") return [];
        if (outcome === "info") return ownSteps(row, outcome, callNs, Infinity, kind);
        return typeof returnNs === "number" && returnNs >= callNs ? ownSteps(row, outcome, callNs, returnNs, kind) : [];
      }),
    ),
};

/** Porcupine's operations. A program reports failures with a flag, or with an error. */
export const porcupineLayout: Layout = {
  rows(steps, random) {
    const hasFlags = random.chance(0.5);
    const fine = random.pick(["", "OK"]);
    const isNumbered = random.chance(0.3) && steps.every(({ f }) => f === "get" || f === "put");
    return steps.map((step) => {
      const { f, input, output, outcome } = step;
      const [old = null, next = null] = Array.isArray(input) ? (input as JsonValue[]) : [];
      const error =
        outcome === "info" ? "timeout" : outcome === "fail" && (!hasFlags || f !== "put") ? "rejected" : fine;
      return {
        ClientId: step.process,
        "Input.Op": isNumbered ? Number(f === "put") : f,
        ...keyField("Input.Key", step),
        ...(f === "cas" ? { "Input.Old": old, "Input.New": next } : isRead(f) ? {} : { "Input.Value": input }),
        Call: step.call,
        ...(isRead(f) ? { "Output.Value": output } : {}),
        ...(hasFlags || f === "cas" ? { "Output.Ok": outcome === "ok" && (f !== "cas" || output === true) } : {}),
        "Output.Err": error,
        Return: step.end,
      };
    });
  },
  meanings: (rows, kind) => everyChoice(rows.map((row) => porcupineSteps(row, kind))),
};

function porcupineSteps(row: Row, kind: Kind): readonly HistoryRow[] {
  const { Call: call, Return: end = null, "Input.Op": op, "Input.Key": key, "Output.Value": answer } = row;
  // In Porcupine's register, false is a put.
  const f = functionsOf[kind].find(
    (name) => name === (op === 0 ? "get" : op === 1 || op === false ? "put" : lower(op)),
  );
  if (f === undefined && row["Output.Err"] === "rejected")
    return [{ process: 0, f: "", key: null, input: null, output: null, outcome: "fail", call: 0, end: 0 }];
  if (f === undefined || typeof call !== "number" || (end !== null && (typeof end !== "number" || end < call)))
    return [];
  const error = JSON.stringify(row["Output.Err"] ?? "").toLowerCase();
  const flag = JSON.stringify(row["Output.Ok"] ?? null).replaceAll('"', "");
  const isLost = end === null || !/^(?:""|false|.*ok.*|.*rejected.*)$/.test(error);
  const outcome = isLost ? "info" : error.includes("rejected") ? "fail" : "ok";
  const valuesOf = (name: string): readonly JsonValue[] => (row[name] === undefined ? anyValue : [row[name]]);
  const written =
    (row["Input.Value"] ?? null) === null && answer !== undefined && outcome === "ok"
      ? [answer]
      : valuesOf("Input.Value");
  const inputs = isRead(f)
    ? [null]
    : f === "cas"
      ? everyChoice([valuesOf("Input.Old"), valuesOf("Input.New")])
      : written;
  return (key === undefined ? anyKey(kind) : [key]).flatMap((one) =>
    inputs.flatMap((input): readonly HistoryRow[] => {
      const step: HistoryRow = { process: 0, f, key: one, input, output: null, outcome, call, end: end ?? Infinity };
      if (outcome !== "ok") return [step];
      if (f === "cas")
        return [true, false].filter((wrote) => flag !== String(!wrote)).map((output) => ({ ...step, output }));
      if (!isRead(f)) return [flag === "false" ? { ...step, outcome: "fail" } : step];
      return flag === "false" || answer === undefined
        ? [step, { ...step, outcome: "info" }]
        : [{ ...step, output: answer }];
    }),
  );
}

/** Turns names such as `Input.Key` into fields of fields. */
export function nested(row: Row): Row {
  const whole: Record<string, JsonValue> = {};
  for (const [path, value] of Object.entries(row)) {
    const [name = "", inner] = path.split(".");
    whole[name] = inner === undefined ? value : { ...(whole[name] as Row | undefined), [inner]: value };
  }
  return whole;
}

/** A field as Jepsen writes it. */
export function inJepsenFormat(name: string, value: JsonValue, isEdn: boolean): string {
  const word = name === "f" && value === "get" ? "read" : name === "f" && value === "put" ? "write" : value;
  if (!isEdn) return JSON.stringify(word);
  return typeof word === "string" && /^[a-z]{2,}$/.test(word) ? `:${word}` : jsonToEdn(word);
}
