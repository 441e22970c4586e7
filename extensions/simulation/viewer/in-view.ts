// Chooses which shapes the diagram of messages draws for a span of time and a set of topics. A span may hold thousands
// of messages, which nobody could read. The messages of the causal trace, the numbered steps that explain a violation,
// come first. The remaining room goes to the shapes that are nearest to those steps in time.
import { nearest } from "../../../reports/order.js";
import type { TraceStep } from "../trace/steps.js";
import type { Diagram } from "../trace/diagram.js";
import { captionHeight } from "./axis.js";
import type { Item, Shapes } from "./shapes.js";

/**
 * The purpose of a message: `agreement` is consensus, `requests` are forwarded requests, and `liveness` are heartbeats.
 * Disk writes and log lines count as topics too, because they also have a checkbox.
 */
export type Topic = "agreement" | "requests" | "election" | "liveness" | "disk" | "log";

export interface TopicChoice {
  readonly topic: Topic;
  /** The label of the topic's checkbox. */
  readonly title: string;
}

export const topics: readonly TopicChoice[] = [
  { topic: "agreement", title: "agreement" },
  { topic: "disk", title: "disk writes" },
  { topic: "requests", title: "forwarded requests" },
  { topic: "election", title: "election" },
  { topic: "liveness", title: "heartbeats" },
];

/** The topics of a Maelstrom program, whose trace shows only its messages and its log. */
export const programTopics: readonly TopicChoice[] = [
  { topic: "agreement", title: "messages" },
  { topic: "liveness", title: "repeated messages" },
  { topic: "log", title: "standard error" },
];

// The most shapes of each kind that are drawn, because more would make the diagram unreadable. A mark is an event at
// one point of a node's line, such as a crash. `maxMarks` limits the disk writes too.
const maxMessages = 260;
const maxMarks = 400;
const maxRequests = 16;

export interface InView extends Shapes {
  /** The topics whose checkboxes are ticked. */
  readonly shown: ReadonlySet<Topic>;
  readonly fromNs: number;
  readonly toNs: number;
  /** The steps of the causal trace that are in view, each with its number from 1. */
  readonly steps: readonly { readonly step: TraceStep; readonly number: number }[];
  /** For each step's number, the pixels by which its sentence moves down, below other sentences with the same time. */
  readonly shift: ReadonlyMap<number, number>;
  /** The times of all drawn shapes, in order. */
  readonly times: readonly number[];
  /** How many messages of this span are not drawn. */
  readonly leftOut: number;
}

/** The width of a step's sentence, in pixels. */
const stepWidth = 350;

export function inView(
  diagram: Diagram,
  shapes: Shapes,
  shown: ReadonlySet<Topic>,
  fromNs: number,
  toNs: number,
  /** If there are too many shapes, those nearest to this time are kept. With null, those nearest to a step are kept. */
  focusNs: number | null = null,
): InView {
  const isInSpan = (ns: number | null): boolean => ns !== null && ns >= fromNs && ns <= toNs;
  const steps = (diagram.causalTrace?.steps ?? [])
    .map((step, index) => ({ step, number: index + 1 }))
    .filter(({ step }) => isInSpan(step.timeNs));

  const focusTimes = focusNs === null ? steps.map(({ step }) => step.timeNs) : [focusNs];
  const candidates = shapes.messages.filter(
    ({ sentNs, receivedNs, topic, step }) =>
      (isInSpan(sentNs) || isInSpan(receivedNs)) && (step !== null || shown.has(topicOf(topic))),
  );
  // How far a shape is in time from the nearest of `focusTimes`.
  const distance = ({ began, ended }: Item): number =>
    Math.min(
      ...focusTimes.flatMap((ns) => [Math.abs(began.timeNs - ns), Math.abs(ended.timeNs - ns)]),
      Number.MAX_SAFE_INTEGER,
    );

  // A distance of -1 makes `nearest` keep a shape before all others. The messages of a step get it, and so do all
  // marks except log lines.
  const messages = nearest(candidates, maxMessages, (message) => (message.step === null ? distance(message) : -1));
  const writes = shown.has("disk")
    ? shapes.writes.filter(({ timeNs, toNs: to }) => timeNs <= toNs && (to ?? timeNs) >= fromNs).slice(0, maxMarks)
    : [];
  const marks = nearest(
    shapes.marks.filter(({ timeNs, what }) => isInSpan(timeNs) && (what !== "log" || shown.has("log"))),
    maxMarks,
    (mark) => (mark.what === "log" ? distance(mark) : -1),
  );
  const requests = nearest(
    shapes.requests.filter(({ sentNs, receivedNs }) => isInSpan(sentNs) || isInSpan(receivedNs)),
    maxRequests,
    distance,
  );

  const times = [
    ...messages.flatMap(({ sentNs, receivedNs }) => [sentNs, receivedNs]),
    ...marks.map(({ timeNs }) => timeNs),
    ...writes.flatMap(({ timeNs, toNs: to }) => [timeNs, to]),
  ].filter((ns): ns is number => ns !== null && isInSpan(ns));
  return {
    shown,
    fromNs,
    toNs,
    messages,
    requests,
    stretches: shapes.stretches,
    writes,
    marks,
    steps,
    shift: shiftsOf(steps),
    times: [...new Set(times)].sort((a, b) => a - b),
    leftOut: candidates.length - messages.length,
  };
}

/** A topic that has no checkbox is shown and hidden together with `agreement`. */
function topicOf(topic: string): Topic {
  return topics.find((choice) => choice.topic === topic)?.topic ?? "agreement";
}

function shiftsOf(steps: InView["steps"]): ReadonlyMap<number, number> {
  const shifts = new Map<number, number>();
  let lastNs = Number.NaN;
  let shift = 0;
  for (const { step, number } of steps) {
    if (step.timeNs !== lastNs) shift = 0;
    shifts.set(number, shift);
    lastNs = step.timeNs;
    shift += captionHeight(step.text, stepWidth);
  }
  return shifts;
}

/** Everything that can be pointed at, in order of time. */
export function itemsOf({ messages, requests, writes, marks }: Shapes): readonly Item[] {
  return [...messages, ...requests, ...writes, ...marks].toSorted((a, b) => a.timeNs - b.timeNs);
}
