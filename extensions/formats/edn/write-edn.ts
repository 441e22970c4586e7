// Writes a history as Jepsen's `history.edn`, so that Jepsen and Knossos can judge it too.
import {
  absentKeyword,
  answeringFunctions,
  fieldOf,
  isMicroOperation,
  jsonToEdn,
  maskedEvent,
  sessionField,
  some,
  transactionFunction,
  type CompleteEvent,
  type HistoryEvent,
  type JsonValue,
  type ReadonlyList,
} from "../../../history/index.js";

/** Jepsen's names for Minos' functions, where they differ. */
const jepsenNames: Readonly<Record<string, string>> = { get: "read", put: "write", [transactionFunction]: "txn" };

/**
 * Formats calls, completions and faults as EDN, one map per line. Faults become operations of the nemesis. A cas that
 * answered "mismatch" or "not-found" becomes `:fail`, with the value that it observed. In a history with keys, each
 * value is `[key value]`. All other events are omitted. The file therefore cannot show every reason for the run's
 * verdict, which is the parameter `valid`. So if that verdict is a violation or unknown, the first line names it.
 *
 * Knossos treats a read of nil as unknown, which would hide a lost write. So an absent value is written as
 * `:minos/absent`. Knossos' models start with nil, so each key begins with a write of its initial value if needed.
 */
export function formatEdn(events: ReadonlyList<HistoryEvent>, valid: boolean | "unknown" = true): string {
  return [...ednPieces(events, valid)].join("");
}

/** Yields the text of `formatEdn` in pieces, for a history that is too long for one string. */
export function* ednPieces(events: ReadonlyList<HistoryEvent>, valid: boolean | "unknown"): Generator<string> {
  const header = events.at(0);
  const keyed =
    header?.type === "header" ? header.keyed : some(events, (event) => "key" in event && event.key !== null);
  // By process: the input of its latest call. Jepsen's completions repeat that input, and those of Minos do not.
  const inputs = new Map<number, JsonValue>();
  const verdictName = valid === false ? "violation" : valid;
  const verdict = valid === true ? "" : `, :minos/verdict :${verdictName}`;
  let index = 0;

  // Only the first line carries the verdict.
  const lineOf = (body: string): string => {
    const line = `{:index ${index}, ${body}${index === 0 ? verdict : ""}}\n`;
    index += 1;
    return line;
  };

  const lines = initialWrites(events, keyed).map(lineOf);
  for (const event of events) {
    if (event.type === "invoke") inputs.set(event.process, event.input);
    const body = bodyOf(maskedEvent(event), keyed, inputs);
    if (body !== null) lines.push(lineOf(body));
    // `splice` empties the list, so each line is yielded once.
    if (lines.length > 10_000) yield lines.splice(0).join("");
  }
  yield lines.join("");
}

/**
 * For each key, the call and the completion of a write of the initial value. The field `:minos/initial` tells Minos'
 * reader that these are no operations. The list is empty if the model is not one of registers, or if Knossos does not
 * need these writes, because the initial value is null and no operation sees or expects an absent value.
 */
function initialWrites(events: ReadonlyList<HistoryEvent>, keyed: boolean): string[] {
  const header = events.at(0);
  if (header?.type !== "header" || !["register", "cas-register", "kv"].includes(header.model)) return [];
  const { initial } = header;
  if (initial === null && !some(events, involvesAbsentValue)) return [];

  const keys = new Map<string, JsonValue>();
  // The writes get a process number that no client has.
  let process = 1;
  for (const event of events) {
    if (event.type !== "invoke") continue;
    process = Math.max(process, event.process + 1);
    keys.set(JSON.stringify(event.key), event.key);
  }

  return [...keys.values()].flatMap((key) =>
    ["invoke", "ok"].map((type) => {
      const value = keyed ? `[${jsonToEdn(key)} ${ednOrAbsent(initial)}]` : ednOrAbsent(initial);
      return `:time 0, :type :${type}, :process ${process}, :f :write, :value ${value}, :minos/initial ${ednOrAbsent(initial)}`;
    }),
  );
}

function involvesAbsentValue(event: HistoryEvent): boolean {
  if (event.type === "ok") return event.function === "get" && event.output === null;
  return event.type === "invoke" && event.function === "cas" && fieldOf(event.input, "expected") === null;
}

function ednOrAbsent(value: JsonValue): string {
  return value === null ? absentKeyword : jsonToEdn(value);
}

/**
 * The text of an event's map without its braces and its `:index`, or null if the event is omitted.
 * `inputs` has the latest input of each process.
 */
function bodyOf(event: HistoryEvent, keyed: boolean, inputs: ReadonlyMap<number, JsonValue>): string | null {
  if (event.type === "fault") {
    const value = `{:fault ${event.fault}, :stage :${event.stage}, :targets ${jsonToEdn(event.targets)}}`;
    return `:time ${event.time}, :type :info, :process :nemesis, :f :${event.kind}, :value ${value}`;
  }

  if (event.type === "invoke") {
    const node = event.node === null ? "" : `, :node ${jsonToEdn(event.node)}`;
    const final = event.phase === "final-read" && event.function === "get" ? ", :final? true" : "";
    const session = event.session === undefined ? "" : `, :${sessionField} ${jsonToEdn(event.session)}`;
    return `${commonFieldsOf(event, "invoke")}, :value ${valueOf(event, event.input, null, keyed)}${node}${session}${final}`;
  }
  if (event.type !== "ok" && event.type !== "fail" && event.type !== "info") return null;

  const status = fieldOf(event.output, "status");
  const observed = fieldOf(event.output, "observed");
  const previous = fieldOf(event.output, "previous");
  const refused = event.function === "cas" && event.type === "ok" && status !== "ok";
  const extras = [
    observed === undefined ? "" : `, :observed ${ednOrAbsent(observed)}`,
    refused ? `, :minos/status :${JSON.stringify(status).replaceAll('"', "")}` : "",
    previous === undefined ? "" : `, :previous ${jsonToEdn(previous)}`,
    needsOutputField(event) ? `, :minos/output ${jsonToEdn(event.output)}` : "",
    event.error === undefined ? "" : `, :error ${jsonToEdn(event.error)}`,
  ];

  const value = valueOf(event, inputs.get(event.process) ?? null, event, keyed);
  return `${commonFieldsOf(event, refused ? "fail" : event.type)}, :value ${value}${extras.join("")}`;
}

/** Whether the completion has an answer that Jepsen's `:value` cannot hold, so that it goes into `:minos/output`. */
function needsOutputField({ type, function: name, output }: CompleteEvent): boolean {
  if (type !== "ok" || output === null) return false;
  const fitsValue = name === "cas" || name === transactionFunction || answeringFunctions.includes(name);
  if (fitsValue) return false;
  // The answer of a put that names the previous value goes into `:previous`.
  return name !== "put" || fieldOf(output, "previous") === undefined;
}

function commonFieldsOf(
  event: { readonly time: number; readonly process: number; readonly function: string },
  type: string,
): string {
  const name = jepsenNames[event.function] ?? event.function;
  return `:time ${event.time}, :type :${type}, :process ${event.process}, :f :${name}`;
}

/** The steps of a transaction as EDN. Elle needs each action as a keyword: `[:r "x" nil]`, and not `["r" "x" nil]`. */
function stepsInEdn(steps: JsonValue): string {
  if (!Array.isArray(steps) || !steps.every(isMicroOperation)) return jsonToEdn(steps);
  const stepTexts = steps.map(([action, ...rest]) => `[:${action} ${rest.map(jsonToEdn).join(" ")}]`);
  return `[${stepTexts.join(" ")}]`;
}

/** The `:value` of an event. `answer` is the completion, or null if the event is a call. */
function valueOf(
  { function: name, key }: { readonly function: string; readonly key: JsonValue },
  input: JsonValue,
  answer: { readonly type: string; readonly output: JsonValue } | null,
  keyed: boolean,
): string {
  if (name === transactionFunction) return stepsInEdn(answer?.type === "ok" ? answer.output : input);
  const value = plainValueOf(name, input, answer);
  return keyed ? `[${jsonToEdn(key)} ${value}]` : value;
}

/** The `:value` of an event without its key. `answer` is null for a call. */
function plainValueOf(
  name: string,
  input: JsonValue,
  answer: { readonly type: string; readonly output: JsonValue } | null,
): string {
  if (answer?.type === "ok" && answeringFunctions.includes(name))
    return name === "get" ? ednOrAbsent(answer.output) : jsonToEdn(answer.output);
  if (name === "cas")
    return `[${ednOrAbsent(fieldOf(input, "expected") ?? null)} ${ednOrAbsent(fieldOf(input, "new") ?? null)}]`;
  return name === "put" ? ednOrAbsent(input) : jsonToEdn(input);
}
