// Turns what a run has recorded about an id into the steps of its way (way.ts). All text that comes from the system
// under test loses its secrets here, before anything shortens it.
import type { Effects, Submission } from "../effects/submissions.js";
import { redacted } from "../../../history/index.js";
import type { Operation, RequestBreakage } from "../../../history/index.js";
import { listed, phraseOf, shortened, withoutTimestamp, type LogEntry, type Scene } from "../../../reports/index.js";
import { faultsDuring, type FaultSpan, type Span } from "../../../reports/viewer/src/faults.js";
import { momentOf, type RequestIndex } from "./requests.js";
import { clientLifeline, serviceLifeline, type Interference, type Step } from "./way.js";
import type { ServiceCall, ServiceTrouble } from "../effects/events.js";
import type { TracedRequest } from "../requests/events.js";
import type { WebhookTrouble } from "../webhooks/events.js";
import { kindOfWebhook } from "../webhooks/kind.js";

const droppedAnswer: Interference = {
  caption: "It arrived, but Minos dropped the answer and the connection",
  clause: "whose answer Minos dropped",
  hits: "answer",
};

const breakages: Readonly<Record<Exclude<RequestBreakage, "error-answer">, Interference>> = {
  "request-lost": {
    caption: "Minos dropped it, and closed the connection",
    clause: "which Minos dropped before it arrived",
    hits: "request",
  },
  "request-held": {
    caption: "Minos closed the connection, and delivered it late",
    clause: "which Minos delivered only after it had closed the connection",
    hits: "answer",
  },
  "request-withheld": { caption: "Minos held it back", clause: "which Minos held back", hits: "request" },
  "answer-lost": droppedAnswer,
  "answer-withheld": { caption: "Minos held the answer back", clause: "whose answer Minos held back", hits: "answer" },
  "closed-after-answer": {
    caption: "Minos closed the connection after the answer",
    clause: "and Minos closed the connection after the answer",
  },
  "caller-killed": {
    caption: "Minos killed the caller just after the answer",
    clause: "and Minos killed it just after the answer",
  },
};

function errorAnswerOf({ answer }: TracedRequest): Interference {
  // The last word of a summary is the error's code.
  const error = answer === undefined ? "an error" : `the error ${answer.summary.split(" ").at(-1)}`;
  return { caption: `Minos answered with ${error}`, clause: `which Minos answered with ${error}`, hits: "request" };
}

/** A pushed message travels as an answer does, but no request goes with it. */
const breakagesOfPushes: Readonly<Partial<Record<RequestBreakage, Interference>>> = {
  "answer-lost": breakages["request-lost"],
  "answer-withheld": breakages["request-withheld"],
  "closed-after-answer": {
    caption: "Minos closed the connection after it",
    clause: "after which Minos closed the connection",
  },
  "caller-killed": {
    caption: "Minos killed the receiver just after it",
    clause: "just after which Minos killed the receiver",
  },
};

const troubles: Readonly<Record<ServiceTrouble, Interference>> = {
  "lose-answer": { ...droppedAnswer, caption: "Minos dropped the answer" },
  refuse: { caption: "Minos refused the call", clause: "which Minos refused", hits: "request" },
  "refuse-id": { caption: "Minos refused this id for a while", clause: "which Minos refused", hits: "request" },
  "refuse-id-for-good": {
    caption: "Minos refused this id for good",
    clause: "which Minos refused for good",
    hits: "request",
  },
  hold: { caption: "Minos held the call", clause: "which Minos held", hits: "answer" },
  throttle: {
    caption: "Minos refused the call with a rate limit",
    clause: "which Minos refused with a rate limit",
    hits: "request",
  },
  "fail-after": {
    caption: "Minos answered 500 after the work was done",
    clause: "which Minos answered with 500 after the work was done",
    hits: "answer",
  },
};

/** The outside service records the answer that it has given, which the caller may not have got. */
const withheldAnswers: Readonly<Partial<Record<ServiceTrouble, string>>> = {
  "lose-answer": "but that answer never arrived",
  hold: "but Minos held that answer back",
};

const submitAnswers = { ok: "accepted", fail: "refused", info: "no definite answer" } as const;

/** The history of another tool may name no nodes. */
const endsOf = ({ node }: Operation) => ({ from: clientLifeline, to: node ?? "the application" });

function submitStep(submit: Operation, index: RequestIndex): Step {
  const { outcome, error, callNs, node } = submit;
  const answer = `${submitAnswers[outcome]}${error === null ? "" : ` (${shortened(redacted(error))})`}`;
  const hasFailed = outcome !== "ok";
  const isAtTracedNode = node !== null && index.hasSeenIdsFrom(node);
  return {
    type: "submit",
    timeNs: callNs,
    ...endsOf(submit),
    text: "submit",
    kind: "submit",
    answer,
    hasFailed,
    isAtTracedNode,
  };
}

export function requestStep(request: TracedRequest, submittedNs: number, isInferred: boolean): Step {
  const { caller, server, pushed, broken, answer } = request;
  const kind = redacted(request.kind);
  return {
    type: "request",
    timeNs: Math.max(submittedNs, momentOf(request, submittedNs)),
    ...(pushed ? { from: server, to: caller } : { from: caller, to: server }),
    // The diagram shows what a commit follows, so its name need not say that.
    text: redacted(request.shown ?? kind).replace(/^COMMIT after .*/, "COMMIT"),
    kind,
    answer: answer && redacted(answer.summary),
    hasFailed: answer?.summary.startsWith("error"),
    interference:
      broken === "error-answer"
        ? errorAnswerOf(request)
        : broken && ((pushed && breakagesOfPushes[broken]) ?? breakages[broken]),
    isInferred,
  };
}

function answerOfCall({
  result,
  status,
  other_body: otherBody,
  idempotency_key: key,
}: ServiceCall): string | undefined {
  if (result === "repeat" && key === undefined) return "same request, no effect";
  if (result === "repeat") return otherBody === undefined ? "known key, no effect" : "known key, but another body";
  return status?.toString();
}

function callSteps({ calls, sequences }: Effects, { id }: Submission): readonly Step[] {
  const ofService = sequences.find(({ listing }) => listing === null)?.occurrences ?? [];
  const effects = ofService.flatMap((occurrence) => (occurrence.id === id ? (occurrence.call ?? []) : []));
  // Each route has its own effects, so an authorisation and a charge are both first ones.
  const byRoute = [...Map.groupBy(effects, ({ route }) => route).values()];
  const effectByCall = new Map(byRoute.flatMap((alike) => alike.map((call, index) => [call, index + 1] as const)));

  const ofId = calls.filter(({ ids }) => ids.includes(Number(id)));
  return ofId.map((call) => {
    const { timeNs, caller, method, path, route, status = 0, trouble, idempotency_key: key } = call;
    const answer = answerOfCall(call);
    const text = redacted(route ?? `${method} ${path === "" ? "/" : path}`);
    return {
      type: "call",
      timeNs,
      from: caller,
      to: serviceLifeline,
      text,
      kind: text,
      answer: answer && trouble && withheldAnswers[trouble] ? `${answer}, ${withheldAnswers[trouble]}` : answer,
      hasFailed: status >= 400 || call.other_body === "forbidden",
      interference: trouble && troubles[trouble],
      idempotencyKey: key && redacted(key),
      effect: effectByCall.get(call),
    };
  });
}

const troublesOfWebhooks: Readonly<Record<WebhookTrouble, Interference>> = {
  twice: { caption: "Minos sent it again after it was acknowledged", clause: "which Minos then sent a second time" },
  early: { caption: "Minos sent it before the answer to the call", clause: "before that call had its answer" },
  "at-once": { caption: "Minos sent it twice at once", clause: "twice at the same time" },
  late: { caption: "Minos sent it late", clause: "which Minos had held back" },
};

function webhookSteps({ webhooks }: Effects, { id }: Submission): readonly Step[] {
  return (webhooks.get(id) ?? []).flatMap(({ route, trouble, deliveries }) => {
    const kind = redacted(kindOfWebhook(route));
    return deliveries
      .toSorted((first, second) => first.began_ns - second.began_ns)
      .map(({ began_ns: timeNs, node, error }, index): Step => ({
        type: "webhook",
        timeNs,
        from: serviceLifeline,
        to: node,
        text: kind,
        kind,
        answer: error === undefined ? "acknowledged" : shortened(redacted(error)),
        hasFailed: error !== undefined,
        interference: index === 0 ? trouble && troublesOfWebhooks[trouble] : undefined,
      }));
  });
}

/** The listings that have shown the id more often than any before, and those among the operations of `proof`. */
function listingSteps(effects: Effects, submission: Submission, proof: readonly number[]): readonly Step[] {
  const steps: Step[] = [];
  let highestCount = 0;

  for (const { listing, occurrences } of effects.sequences) {
    if (listing === null || effects.submissions.find(submission.id, listing) !== submission) continue;
    const count = occurrences.filter(({ id }) => id === submission.id).length;
    if (count <= highestCount && !proof.includes(listing.index)) continue;

    steps.push({
      type: "listing",
      timeNs: listing.returnNs ?? listing.callNs,
      ...endsOf(listing),
      text: "effects",
      kind: `listing ${count}`,
      answer: ["lacks the id", "has the id once", "has the id twice"][count] ?? `has the id ${count} times`,
      hasFailed: count === 0,
      effect: count > highestCount ? count : undefined,
    });
    highestCount = Math.max(highestCount, count);
  }
  return steps;
}

export const inOrder = (steps: readonly Step[]): readonly Step[] =>
  steps.toSorted((first, second) => first.timeNs - second.timeNs);

/**
 * The words for a request whose connection has ended at its answer, although no fault has hit that request. Minos sees an answer as it
 * leaves the server, and so cannot tell whether it has arrived.
 */
const endOfConnection: Interference = {
  caption: "The connection ended at this answer",
  clause: "whose answer it may never have read, because the connection ended just then",
};

/**
 * Marks the last request of a lost id if that is the site of the loss, and its connection has ended there. Otherwise the story would
 * turn on whatever has hit the reconnect. `events` are the other steps, which may show that the caller has died instead.
 */
export function withCutOffRequest(
  arrows: readonly Step[],
  events: readonly Step[],
  request: TracedRequest,
): readonly Step[] {
  const hasDied = events.some(({ from, timeNs }) => from === request.caller && timeNs >= request.time);
  const step = arrows.findLast(({ kind, isInferred }) => kind === redacted(request.kind) && isInferred === false);
  if (hasDied || step === undefined || step.interference !== undefined) return arrows;

  return arrows.map((arrow) => (arrow === step ? { ...step, interference: endOfConnection } : arrow));
}

/** The submits, requests, calls, webhooks and listings of an id. `proof` has the operations of its violation. */
export function arrowsOf(submission: Submission, effects: Effects, index: RequestIndex, proof: readonly number[] = []) {
  const { id, submits } = submission;
  const { certain, inferred } = index.requestsOf(Number(id), submits);
  const requests = [...certain, ...inferred].sort((first, second) => first.time - second.time);

  return inOrder([
    ...submits.map((submit) => submitStep(submit, index)),
    ...requests.map((request) => requestStep(request, submits[0].callNs, inferred.has(request))),
    ...callSteps(effects, submission),
    ...webhookSteps(effects, submission),
    ...listingSteps(effects, submission, proof),
  ]);
}

const maxLogLength = 400;

/** The first log line of each kind that names the id. */
export function logSteps(entries: readonly LogEntry[], { id, submits }: Submission): readonly Step[] {
  const lines = entries.filter(
    ({ type, text }) => type === "line" && text.includes(id) && text.split(/[^\dA-Za-z]/).includes(id),
  );

  return [...Map.groupBy(lines, ({ kind, node }) => `${kind} ${node}`).values()].flatMap(
    ([first, ...repeats]): Step | [] => {
      if (first === undefined) return [];
      return {
        type: "log",
        // The time of a line is rounded, which must not put it before the submit.
        timeNs: Math.max(first.timeNs, submits[0].callNs),
        from: first.node ?? undefined,
        text: withoutTimestamp(first.text).trim().slice(0, maxLogLength),
        kind: `log ${first.kind}`,
        answer: repeats.length === 0 ? undefined : `${repeats.length + 1} times`,
        hasFailed: first.level === "error" || first.level === "warning",
      };
    },
  );
}

const breaksRequests = ({ record }: FaultSpan): boolean =>
  record.kind === "kill-caller" || ("of" in record.spec && record.spec["of"] === "services");

/** Such a fault shows in the requests and calls that it has hit, and says nothing about an id that it has missed. */
const hitsSingleRequests = (fault: FaultSpan): boolean =>
  ["outside-service", "webhooks", "cells"].includes(fault.record.kind) || breaksRequests(fault);

/** The connections are reset within this time after the request of a fault. */
const resetDelayNs = 5e8;

/**
 * Estimates the time at which the end of a fault closed the connections. A relay waits for a pause before it closes one,
 * and passes requests on meanwhile. So the close came no earlier than the last of the id's requests during that wait.
 */
function closingNsOf({ healRequestedNs, confirmedOffNs }: FaultSpan["record"], arrows: readonly Step[]): number {
  const passed = arrows.findLast(({ type, timeNs }) => type === "request" && timeNs <= (confirmedOffNs ?? -Infinity));
  return Math.max(healRequestedNs ?? Infinity, passed?.timeNs ?? -Infinity);
}

/**
 * A fault of requests resets all open connections when it begins and ends. That marks no request as broken, but a
 * worker that holds the id loses its next one. So the reset is a step if it came while the id was under way.
 */
export function resetSteps({ run }: Scene, arrows: readonly Step[]): readonly Step[] {
  const timesNs = arrows.filter(({ type }) => type !== "listing").map(({ timeNs }) => timeNs);
  const fromNs = (timesNs[0] ?? 0) - resetDelayNs;
  const toNs = (timesNs.at(-1) ?? 0) + resetDelayNs;
  const faults = faultsDuring(run.faults, fromNs, toNs).filter(breaksRequests);

  return faults.flatMap(({ nodes, record }) => {
    const text = `Minos reset the open connections ${record.kind === "kill-caller" ? "of" : "to"} ${listed(nodes)}`;
    const resetsNs = [record.requestedNs, closingNsOf(record, arrows)];
    const meanwhileNs = resetsNs.filter((timeNs) => timeNs >= fromNs && timeNs <= toNs);
    return meanwhileNs.map((timeNs): Step => ({ type: "event", timeNs, text, kind: "event" }));
  });
}

/** The faults of the scene within `span`, and the other exits of the nodes that the id has passed. */
export function eventSteps(scene: Scene, span: Span, nodes: readonly string[]): readonly Step[] {
  const { run, disturbances } = scene;
  const exits = run.payload.marks.filter(({ what, expected }) => what === "exited" || (what === "panic" && !expected));
  const exitsOf = (fault: FaultSpan) =>
    exits.filter(
      ({ node, timeNs, expected }) =>
        expected && fault.nodes.has(node ?? "") && timeNs >= fault.fromNs && timeNs <= fault.toNs,
    );
  const stepAt = (timeNs: number, text: string, node: string | null = null): Step => ({
    type: "event",
    timeNs,
    from: nodes.find((name) => name === node),
    text: redacted(text, { isOwnSentence: true }),
    kind: "event",
  });

  const faults = disturbances.flat().filter((fault) => fault.toNs >= span.fromNs && !hitsSingleRequests(fault));
  const ofFaults = faults.map((fault) => {
    // A node goes on working between the request of a fault and its effect.
    const confirmedNs = fault.record.confirmedOnNs ?? Infinity;
    const timeNs = exitsOf(fault)[0]?.timeNs ?? (confirmedNs < fault.toNs ? confirmedNs : fault.fromNs);
    const node = fault.nodes.size === 1 ? [...fault.nodes][0] : null;
    return { ...stepAt(timeNs, `Minos ${phraseOf([fault], scene)}`, node), fault: fault.record.fault };
  });

  const told = new Set(faults.flatMap(exitsOf));
  const untold = exits.filter(
    (exit) =>
      !told.has(exit) && nodes.includes(exit.node ?? "") && exit.timeNs >= span.fromNs && exit.timeNs <= span.toNs,
  );
  const ofExits = untold.map(({ timeNs, node, expected }) =>
    stepAt(timeNs, expected ? `${node} went down` : `a process of ${node} ended by itself`, node),
  );
  return [...ofFaults, ...ofExits];
}
