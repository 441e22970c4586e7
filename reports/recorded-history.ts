// Turns a recorded history, one that `minos check` has read from a file, into the input of a report. The page counts
// nanoseconds from the start of a run, but a file may have only line numbers, or another origin or unit. So the file's
// times are shifted and scaled, and the page converts them back when it prints them.
import {
  growingList,
  type HeaderEvent,
  type HistoryEvent,
  type JsonValue,
  type Reading,
  type ReadonlyList,
  type TimeNs,
} from "../history/index.js";
import type { CauseWindow, Verdict } from "../checker/index.js";
import type { ReportedKinds, ReportInput } from "./encode-payload.js";
import type { PageClock, RecordedFile } from "./payload.js";

export interface RecordedHistory {
  /** The file's name. */
  readonly name: string;
  /** The assumptions behind the verdict, a few words each. */
  readonly assumed: readonly string[];
  /** What the file's times count: nanoseconds, lines or events. */
  readonly clock: Reading["clock"];
  readonly events: ReadonlyList<HistoryEvent>;
  /** Where some operations stand in the file, such as "line 12", by their index. */
  readonly places?: Readonly<Record<number, string>>;
  /** The model against which the history was checked, or null if there was none. */
  readonly model: string | null;
  /** The model's initial value. */
  readonly initial: JsonValue;
  /** Whether operations carry keys that are judged independently. */
  readonly keyed: boolean;
  readonly verdict: Verdict;
  readonly faultKinds: ReportedKinds;
  /** The command that checks the file again. */
  readonly rerun: string;
}

/**
 * The page resolves only microseconds. So if a history counts lines or events, or lasts less than a millisecond, each
 * unit of its clock is stretched to this many nanoseconds.
 */
const stretchedUnitNs = 1e6;

function clockOf(unit: Reading["clock"], events: ReadonlyList<HistoryEvent>): PageClock {
  let first: TimeNs = Infinity;
  let last: TimeNs = -Infinity;
  for (const event of events) {
    if (event.type === "header") continue;
    first = Math.min(first, event.time);
    last = Math.max(last, event.time);
  }

  const length = Math.max(0, last - first);
  const needsScaling = unit !== "times" || length < stretchedUnitNs;
  // If more time lies before the history than within it, as with Unix times, the page begins at its first event.
  const needsShift = first > length && first < Infinity;
  // `start` is the time of the file that becomes the page's zero if the history is shifted. For a scaled history, it
  // lies one unit before the first event. For any other, it is a whole number of microseconds, so that the times round
  // to the same microseconds as without the shift.
  const start = needsScaling ? first - 1 : first - (first % 1000);
  return { unit, scale: needsScaling ? stretchedUnitNs : 1, origin: needsShift ? start : 0 };
}

/** Makes the input of a report. The events are converted while they are read, and not copied. */
export function reportOfHistory(history: RecordedHistory): ReportInput {
  const { name, assumed, events, model, initial, keyed, verdict, faultKinds, rerun } = history;
  const clock = clockOf(history.clock, events);
  const toPageNs = (time: TimeNs): TimeNs => Math.round((time - clock.origin) * clock.scale);

  const header: HeaderEvent = {
    type: "header",
    format: "minos-history",
    version: 2,
    clock: { unit: "ns", origin: "run-start" },
    plan: name,
    run: name,
    build: null,
    concurrency: 1,
    startedAt: "",
    model: model ?? "",
    initial,
    keyed,
  };
  const plan: RecordedFile = { on: "file", name, build: null, assumed, clock, places: history.places ?? {} };

  // The new header comes first. If the file has a header of its own, that one event is skipped.
  const replacedHeaders = events.at(0)?.type === "header" ? 1 : 0;
  const eventAt = (index: number): HistoryEvent | undefined => {
    const event = index === 0 ? header : events.at(index - 1 + replacedHeaders);
    return event === undefined || event.type === "header" ? event : { ...event, time: toPageNs(event.time) };
  };

  const onPage = (window: CauseWindow): CauseWindow => ({
    ...window,
    fromNs: toPageNs(window.fromNs),
    likelyNs: toPageNs(window.likelyNs),
    toNs: toPageNs(window.toNs),
  });

  return {
    plan,
    environment: null,
    events: growingList(() => 1 + events.length - replacedHeaders, eventAt),
    verdict: {
      ...verdict,
      violations: verdict.violations.map((violation) => ({
        ...violation,
        timeNs: violation.timeNs === null ? null : toPageNs(violation.timeNs),
        ...(violation.window && { window: onPage(violation.window) }),
      })),
    },
    faultKinds,
    rerun,
  };
}
