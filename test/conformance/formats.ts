// Writes one history in each format, and judges it as `minos check` does.
import type { Verdict, WatchedLimits } from "../../checker/index.js";
import { formatEdn } from "../../extensions/formats/edn/write-edn.js";
import {
  formatEvent,
  historyFormats,
  isMicroOperation,
  transactionFunction,
  type HistoryEvent,
  type JsonValue,
} from "../../history/index.js";
import { readHistory } from "../../extensions/formats/read-history.js";
import { jsonToEdn } from "../../history/edn/values.js";
import { readTransactions } from "../../extensions/formats/read-transactions.js";
import { judgeDocument, type Asked } from "../../plan/index.js";
import { judgeTransactionDocument } from "../../extensions/formats/judge-transaction-document.js";
import type { SampleOperation } from "./sample.js";

/** `export` is the history.edn that Minos writes for a run. */
export const formats = [...historyFormats, "export", "plume", "awdit"] as const;
export type Format = (typeof formats)[number];

/** A call or a completion. */
interface Line {
  readonly step: SampleOperation;
  readonly type: "invoke" | "ok" | "fail" | "info";
  readonly process: number;
  readonly time: number;
}

function linesOf(steps: readonly SampleOperation[]): readonly Line[] {
  let time = 0;
  const advanceMs = (ms: number): number => {
    time += ms * 1e6;
    return time;
  };
  let restarts = 0;
  const processes = new Map<number, number>();
  const late: Omit<Line, "time">[] = [];
  const lines = steps.flatMap((step): Line[] => {
    const { outcome: type = "ok", overlaps = false, pauseMs = 0 } = step;
    const fresh = (): number => 10 + restarts++;
    const process = overlaps ? fresh() : (processes.get(step.process) ?? step.process);
    if (type === "info" || type === "open") processes.set(step.process, fresh());
    const call = { step, type: "invoke", process, time: advanceMs(1 + pauseMs) } as const;
    if (type !== "open" && overlaps) late.push({ step, type, process });
    return type === "open" || overlaps ? [call] : [call, { step, type, process, time: advanceMs(1) }];
  });
  return [...lines, ...late.map((line) => ({ ...line, time: advanceMs(1) }))];
}

/** The events of Minos' own format. */
export function eventsOf(model: string, steps: readonly SampleOperation[]): readonly HistoryEvent[] {
  const header: HistoryEvent = {
    type: "header",
    format: "minos-history",
    version: 1,
    model,
    initial: null,
    keyed: steps.some(({ key }) => key !== undefined),
    clock: { unit: "ns", origin: "run-start" },
    plan: "conformance",
    run: "sample",
    build: null,
    concurrency: 2,
    startedAt: "2026-01-01T00:00:00Z",
  };
  const events = linesOf(steps).map(({ step, type, process, time }): HistoryEvent => {
    const common = { time, process, function: step.function, key: step.key ?? null };
    if (type !== "invoke") return { type, ...common, output: type === "ok" ? step.output : null, ...step.answered };
    const phase = step.role === "final" ? ({ phase: "final-read" } as const) : {};
    return { type, ...common, thread: process, node: "n1", input: step.input, ...phase, ...step.called };
  });
  return [header, ...events];
}

const jepsenNames: Readonly<Record<string, string>> = { get: "read", put: "write", [transactionFunction]: "txn" };
const nameOf = ({ function: name }: SampleOperation): string => jepsenNames[name] ?? name;

/** Jepsen's writes repeat their input, unless they have an answer. */
function valueOf({ step, type }: Line): JsonValue {
  const isAnswer = (type === "ok" || step.function === "drain") && type !== "invoke";
  const value = isAnswer && (step.role !== "write" || step.output !== null) ? step.output : step.input;
  return step.key === undefined ? value : [step.key, value];
}

/** Clojure names the steps of a transaction and the fields of a map with keywords. */
function edn(value: JsonValue): string {
  if (isMicroOperation(value)) return `[:${value[0]} ${value.slice(1).map(edn).join(" ")}]`;
  if (Array.isArray(value)) return `[${value.map(edn).join(" ")}]`;
  if (typeof value !== "object" || value === null) return jsonToEdn(value);
  return `{${Object.entries(value)
    .map(([name, one]) => `:${name} ${edn(one)}`)
    .join(", ")}}`;
}

function fieldsOf(line: Line, index: number): Readonly<Record<string, JsonValue>> {
  const { step, type, process, time } = line;
  const final =
    step.role === "final" && ["get", "effects", transactionFunction].includes(step.function) ? { "final?": true } : {};
  return { index, time, process, value: valueOf(line), ...final, ...(type === "invoke" ? step.called : step.answered) };
}

const columns = (line: Line): string => `${line.process}\t:${line.type}\t:${nameOf(line.step)}\t${edn(valueOf(line))}`;

function porcupine(lines: readonly Line[]): readonly string[] {
  return lines.flatMap(({ step, type, process, time }) => {
    if (type !== "invoke") return [];
    const end = lines.find((one) => one.step === step && one.process === process && one.time > time);
    const outputs = { ok: { Value: step.output }, fail: { Failed: true }, info: { Unknown: true } };
    return JSON.stringify({
      ClientId: process,
      Input: { Op: step.function, Key: step.key, Value: step.input, ...step.called },
      Call: time,
      Output: { ...outputs[end === undefined || end.type === "invoke" ? "info" : end.type], ...step.answered },
      Return: end?.time ?? 1e12,
    });
  });
}

/** These formats hold only committed transactions on registers. */
function sessions(steps: readonly SampleOperation[], format: "plume" | "awdit"): readonly string[] {
  return steps.flatMap(({ output, process }, at) => {
    const parts = (Array.isArray(output) ? output : []).filter(isMicroOperation);
    const rows = parts.map(([action, ...rest]) => [action, ...rest.map((one) => JSON.stringify(one ?? 0))]);
    if (format === "plume") return rows.map(([action, ...rest]) => `${action}(${rest.join(",")},${process},${at})`);
    return [...rows.map((row) => row.join(" ")), steps[at + 1]?.process === process ? "-----" : "====="];
  });
}

export function textOf(format: Format, model: string, steps: readonly SampleOperation[]): string {
  if (format === "jsonl") return eventsOf(model, steps).map(formatEvent).join("");
  if (format === "export") return formatEdn(eventsOf(model, steps));
  const lines = linesOf(steps);
  const rows = {
    edn: () =>
      lines.map((line, at) => `{:type :${line.type}, :f :${nameOf(line.step)}, ${edn(fieldsOf(line, at)).slice(1)}`),
    json: () =>
      lines.map((line, at) => JSON.stringify({ type: line.type, f: nameOf(line.step), ...fieldsOf(line, at) })),
    "jepsen-txt": () => lines.map(columns),
    "jepsen-log": () => lines.map((line) => `INFO  jepsen.util - ${columns(line)}`),
    porcupine: () => porcupine(lines),
    plume: () => sessions(steps, "plume"),
    awdit: () => sessions(steps, "awdit"),
  };
  return `${rows[format]().join("\n")}\n`;
}

export interface Answer {
  /** A refusal counts as unknown, as in the exit code. */
  readonly verdict: "valid" | "violation" | "unknown";
  /** All that the user reads. */
  readonly text: string;
  readonly reasons: Verdict["unknown"];
  /** The budget ran out: it is unknown for that reason, or names the weaker property that it has proved. */
  readonly gaveUp?: "unknown" | "weaker" | undefined;
}

export const verdictName = (valid: Verdict["valid"]): Answer["verdict"] =>
  valid === "unknown" ? valid : valid ? "valid" : "violation";

/** Throws if a checker throws, which would otherwise pass as unknown. */
export function checked(
  format: Format,
  model: string,
  steps: readonly SampleOperation[],
  options: Asked = {},
  budget: WatchedLimits = {},
): Answer {
  return checkedFile(Buffer.from(textOf(format, model, steps)), { model, ...options }, budget);
}

/** Like `checked`, for the bytes of a file. */
export function checkedFile(bytes: Buffer, asked: Asked = {}, budget: WatchedLimits = {}): Answer {
  const document = readTransactions(bytes, asked) ?? readHistory(bytes, asked);
  if (document instanceof Error) return { verdict: "unknown", text: document.message, reasons: [] };
  const settings = { asked, budget, corruptions: { count: 0 } };
  const { verdict } =
    "history" in document ? judgeTransactionDocument(document, settings) : judgeDocument(document, settings);
  const { valid, summary, warnings, unknown, checkers } = verdict;
  if (unknown.some(({ code }) => code === "checker-threw")) throw new Error(summary);
  const isWeaker = checkers.some(({ proved }) => proved !== undefined);
  const gaveUp = unknown.some(({ code }) => code === "budget") ? "unknown" : isWeaker ? "weaker" : undefined;
  return { verdict: verdictName(valid), text: [summary, ...warnings].join(" "), reasons: unknown, gaveUp };
}
