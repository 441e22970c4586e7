// Selects the shapes to draw for a time span and a set of topics. The causal trace is always drawn, the
// rest only as far as it stays readable. Pure.
import { nearest } from "../../../order.js";
import type { Step } from "../../../trace/steps.js";
import type { Diagram } from "../../../trace/diagram.js";
import { captionHeight } from "./axis.js";
import type { Item, Shapes } from "./shapes.js";

export type Topic = "agreement" | "requests" | "election" | "liveness" | "disk" | "log";

export const topics: readonly { readonly topic: Topic; readonly title: string }[] = [
  { topic: "agreement", title: "agreement" },
  { topic: "disk", title: "disk writes" },
  { topic: "requests", title: "forwarded requests" },
  { topic: "election", title: "election" },
  { topic: "liveness", title: "heartbeats" },
];

/** A trace that sees the nodes only from outside has fewer of them. */
export const outsideTopics: typeof topics = [
  { topic: "agreement", title: "messages" },
  { topic: "liveness", title: "repeated messages" },
  { topic: "log", title: "standard error" },
];

/** More lines would be unreadable. */
const maxMessages = 260;
const maxMarks = 400;
const maxRequests = 16;

export interface InView extends Shapes {
  readonly shown: ReadonlySet<Topic>;
  readonly fromNs: number;
  readonly toNs: number;
  readonly steps: readonly { readonly step: Step; readonly number: number }[];
  /** By step number: how far its sentence moves down below others of the same moment. */
  readonly shift: ReadonlyMap<number, number>;
  /** The times of all drawn shapes, in order. */
  readonly times: readonly number[];
  /** Messages in this stretch that are not drawn. */
  readonly leftOut: number;
}

const stepWidth = 350;

export function inView(
  diagram: Diagram,
  shapes: Shapes,
  shown: ReadonlySet<Topic>,
  fromNs: number,
  toNs: number,
  /** If there are too many shapes, prefer those near this time; null: near the causal trace. */
  aboutNs: number | null = null,
): InView {
  const within = (ns: number | null): boolean => ns !== null && ns >= fromNs && ns <= toNs;
  const steps = (diagram.causalTrace?.steps ?? []).flatMap((step, at) =>
    within(step.timeNs) ? [{ step, number: at + 1 }] : [],
  );
  const near = aboutNs === null ? steps.map(({ step }) => step.timeNs) : [aboutNs];
  const candidates = shapes.messages.filter(
    ({ sentNs, receivedNs, topic, step }) =>
      (within(sentNs) || within(receivedNs)) && (step !== null || shown.has(topicOf(topic))),
  );
  const distance = ({ began, ended }: Item): number =>
    Math.min(
      ...near.flatMap((ns) => [Math.abs(began.timeNs - ns), Math.abs(ended.timeNs - ns)]),
      Number.MAX_SAFE_INTEGER,
    );
  const messages = nearest(candidates, maxMessages, (message) => (message.step === null ? distance(message) : -1));
  const writes = shown.has("disk")
    ? shapes.writes.filter(({ timeNs, toNs: to }) => timeNs <= toNs && (to ?? timeNs) >= fromNs).slice(0, maxMarks)
    : [];
  const marks = nearest(
    shapes.marks.filter(({ timeNs, what }) => within(timeNs) && (what !== "log" || shown.has("log"))),
    maxMarks,
    (mark) => (mark.what === "log" ? distance(mark) : -1),
  );
  const requests = nearest(
    shapes.requests.filter(({ sentNs, receivedNs }) => within(sentNs) || within(receivedNs)),
    maxRequests,
    distance,
  );
  const times = [
    ...messages.flatMap(({ sentNs, receivedNs }) => [sentNs, receivedNs]),
    ...marks.map(({ timeNs }) => timeNs),
    ...writes.flatMap(({ timeNs, toNs: to }) => [timeNs, to]),
  ].filter((ns): ns is number => ns !== null && within(ns));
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

/** A system's own topics are shown with those of agreement. */
function topicOf(topic: string): Topic {
  return topics.find((one) => one.topic === topic)?.topic ?? "agreement";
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
export function itemsOf({ messages, requests, writes, marks }: InView): readonly Item[] {
  return [...messages, ...requests, ...writes, ...marks].toSorted((a, b) => a.timeNs - b.timeNs);
}
