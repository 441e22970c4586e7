// Checks that a parsed line has the shape of an event. A `Shape` (shape.ts) is a function that says where a value
// differs from a type. Further fields are allowed, and kept. A test keeps these shapes in step with
// docs/schemas/event.schema.json.
import {
  historyVersion,
  type CompleteEvent,
  type FaultEvent,
  type FaultSpec,
  type HeaderEvent,
  type HeaderWorkload,
  type HistoryEvent,
  type InvokeEvent,
  type PhaseEvent,
} from "./event.js";
import { convertedEvent } from "./earlier-events.js";
import { faultEvidenceShape, nodeDetailShapes, runnerDetailShapes } from "./evidence-shape.js";
import { offsetOfField } from "./json-exact.js";
import { MalformedHistory, ownHistoryHint } from "./malformed.js";
import { contradictionIn, type Fields } from "./meaning/records.js";
import type { NodeEvent } from "./node-event.js";
import type { RunnerEvent } from "./runner-event.js";
import {
  describeMismatch,
  isBoolean,
  isInteger,
  isNumber,
  isPresent,
  isString,
  listOf,
  object,
  oneOf,
  optional,
  orNull,
  satisfying,
  type Mismatch,
  type Shape,
} from "./shape.js";
import type { RunSpeed } from "./speed.js";
import { declaredEvents } from "./extension.js";

/** Every event but the header, which has no time. */
export type Timed = Exclude<HistoryEvent, HeaderEvent>;

const isTime = satisfying("an integer of nanoseconds", Number.isSafeInteger);
const isSpeed = satisfying("a number of at least 1", (value) => typeof value === "number" && value >= 1);
const phases = ["load", "heal", "quiet", "final-read"] as const;

const completionShape = object<Omit<CompleteEvent, "type">>({
  time: isTime,
  process: isInteger,
  function: isString,
  key: isPresent,
  output: isPresent,
  error: optional(isString),
  attempts: optional(isInteger),
  systemIndex: optional(isInteger),
});

/**
 * The shape of an event whose field `what` chooses the shape of its `detail`. `head` is the shape of the other fields,
 * and `details` has the shape of `detail` for each value of `what`.
 */
function withDetail(head: Shape, details: Readonly<Record<string, Shape>>): Shape {
  const shapes = new Map(Object.entries(details).map(([what, detail]) => [what, object({ detail })]));
  return (value) => head(value) ?? shapes.get((value as { readonly what: string }).what)?.(value) ?? null;
}

/** Any name may be that of an extension's event. If the extension is missing, the judge says so (extension.ts). */
const baseRunnerShape = withDetail(
  object<Omit<RunnerEvent, "type" | "detail">>({ time: isTime, what: isString }),
  runnerDetailShapes,
);

function declaredDetailShape(event: RunnerEvent): Mismatch | null {
  const detail = declaredEvents().get(event.what)?.detail;
  return detail === undefined ? null : object({ detail })(event);
}

const eventShapes: Readonly<Record<Timed["type"], Shape>> = {
  invoke: object<Omit<InvokeEvent, "type">>({
    time: isTime,
    process: isInteger,
    session: optional(orNull(isInteger)),
    thread: isInteger,
    node: orNull(isString),
    function: isString,
    key: isPresent,
    input: isPresent,
    intended: optional(isTime),
    phase: optional(oneOf(phases)),
  }),
  ok: completionShape,
  fail: completionShape,
  info: completionShape,
  phase: object<Omit<PhaseEvent, "type" | "findings">>({ time: isTime, phase: oneOf([...phases, "end"]) }),
  fault: object<Omit<FaultEvent, "type">>({
    time: isTime,
    fault: isInteger,
    stage: oneOf(["requested", "confirmed-on", "heal-requested", "confirmed-off", "unconfirmed", "void"]),
    kind: isString,
    spec: object<FaultSpec>({
      kind: isString,
      series: optional(isString),
      start_ms: optional(isNumber),
      family: optional(isString),
      paced: optional(isBoolean),
      trial: optional(isInteger),
      sequence: optional(isInteger),
      may_miss: optional(isBoolean),
      background: optional(isBoolean),
      idle_ms: optional(isNumber),
      stops_load: optional(isBoolean),
    }),
    targets: listOf(isString),
    evidence: faultEvidenceShape,
    words: optional(object<NonNullable<FaultEvent["words"]>>({ title: isString, begins: isString, ends: isString })),
  }),
  node: withDetail(
    object<Omit<NodeEvent, "type" | "detail">>({
      time: isTime,
      node: isString,
      what: oneOf(Object.keys(nodeDetailShapes)),
      expected: isBoolean,
    }),
    nodeDetailShapes,
  ),
  runner: (value) => baseRunnerShape(value) ?? declaredDetailShape(value as RunnerEvent),
};

const headerShape = object<Omit<HeaderEvent, "type" | "format" | "version" | "clock">>({
  model: isString,
  consistency: optional(isString),
  systemChecker: optional(isString),
  extensions: optional(listOf(isString)),
  speed: optional(object<RunSpeed>({ factor: isSpeed, by: oneOf(["settings", "clock"]), isPromised: isBoolean })),
  workloads: optional(
    listOf(
      object<HeaderWorkload>({ name: isString, keyPrefix: isString, model: isString, consistency: optional(isString) }),
    ),
  ),
  initial: isPresent,
  keyed: isBoolean,
  plan: isString,
  run: isString,
  build: orNull(isString),
  concurrency: isInteger,
  startedAt: isString,
});

/** Where a value was read: its line, and that line's text. */
export interface ShapePlace {
  readonly line: number;
  readonly text: string;
}

function malformed(problem: string, { line, text }: ShapePlace, field?: string): MalformedHistory {
  const column = field === undefined ? 1 : offsetOfField(text, field) + 1;
  return new MalformedHistory(problem, { line, column });
}

function fieldsOf(value: unknown, place: ShapePlace): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    throw malformed(`expected a JSON object, found ${JSON.stringify(value)?.slice(0, 60)}`, place);
  return value as Fields;
}

function assertShape(fields: Fields, shape: Shape, subject: string, place: ShapePlace): void {
  const mismatch = shape(fields);
  if (mismatch !== null) throw malformed(`${subject} ${describeMismatch(mismatch)}`, place, mismatch.path[0]);
}

const clockUnits: readonly unknown[] = ["ns", "line", "event"];

/** Checks the first line of a file, and returns it as a header. Throws MalformedHistory. */
export function checkHeader(value: unknown, place: ShapePlace): HeaderEvent {
  const fields = fieldsOf(value, place);
  if (fields["type"] !== "header" || fields["format"] !== "minos-history") {
    const problem = `expected a header {"type":"header","format":"minos-history",…} on the first line${ownHistoryHint}`;
    throw malformed(problem, place);
  }

  const version = fields["version"];
  if (version !== 1 && version !== historyVersion) {
    const problem = `version ${JSON.stringify(version)} of the format is not known; this release of Minos reads version ${historyVersion}`;
    throw malformed(problem, place, "version");
  }

  // A file of version 1 that has only operations may call its consistency model `isolation`. To ignore that field would
  // judge the file by the strongest model, and so accuse a system that never promised it.
  const { isolation, ...otherFields } = fields;
  const header = version === 1 && isolation !== undefined ? { consistency: isolation, ...otherFields } : fields;

  assertShape(header, headerShape, "the header", place);
  const clock = fields["clock"];
  if (typeof clock !== "object" || clock === null || !("unit" in clock) || !clockUnits.includes(clock.unit))
    throw malformed('the header needs {"unit":"ns",…} as "clock"', place, "clock");
  return header as unknown as HeaderEvent;
}

/** Whether the event is one that only a run writes. Minos cannot read the form that such events have in version 1. */
function isRecordOfRun(fields: Fields): boolean {
  const type = fields["type"];
  if (type === "phase") return fields["findings"] !== undefined;
  return type === "fault" || type === "node" || type === "runner";
}

/** Checks a line after the header, and returns it as an event. Throws MalformedHistory. */
export function checkEvent(value: unknown, place: ShapePlace, { version }: Pick<HeaderEvent, "version">): Timed {
  const fields = convertedEvent(fieldsOf(value, place));
  const type = fields["type"];
  if (type === "header") throw malformed("a second header", place);
  if (typeof type !== "string" || !Object.hasOwn(eventShapes, type)) {
    const known = Object.keys(eventShapes).join(", ");
    throw malformed(`expected "type" to be one of ${known}, found ${JSON.stringify(type)}`, place, "type");
  }

  if (version !== historyVersion && isRecordOfRun(fields)) {
    const problem =
      `an earlier version of Minos recorded this run (format ${version}), and its events of type "${type}" ` +
      "can no longer be read; run the test again";
    throw malformed(problem, place, "type");
  }

  const subject = `an event of type "${type}"`;
  assertShape(fields, eventShapes[type as Timed["type"]], subject, place);
  const contradiction = contradictionIn(fields);
  if (contradiction !== null) throw malformed(`${subject}: ${contradiction}`, place);
  return fields as unknown as Timed;
}

/** What is wrong with an event that a caller of the library has built in memory, or null if it has the right shape. */
export function problemOfEvent(event: Timed): string | null {
  const mismatch = eventShapes[event.type](event);
  return mismatch && `an event of type "${event.type}" ${describeMismatch(mismatch)}`;
}
