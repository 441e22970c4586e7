// A trace for tests, which keeps what it is told.
import type { SeenRequestKind } from "../../../../history/index.js";
import { nodeName } from "../../../../cluster/names.js";
import { RequestKinds } from "../kinds.js";
import { RequestTrace } from "../trace.js";
import type { TracedRequest } from "../events.js";

export const link = { from: nodeName("worker"), to: nodeName("db") };
/** The only id that has been submitted. */
export const submittedId = 1_100_000_042;

export function recordingTrace(nowMs?: () => number) {
  const requests: TracedRequest[] = [];
  const kinds: SeenRequestKind[] = [];

  const trace = new RequestTrace(new RequestKinds({}, nowMs));
  trace.ids.add(submittedId);
  trace.listener = {
    nowNs: () => 1,
    onRequest: (request) => void requests.push(request),
    onNewKind: (kind) => void kinds.push(kind),
    onBreak: () => undefined,
  };
  return { trace, requests, kinds };
}

/** The bytes of a command of Redis, or of a list in its answer. */
export const resp = (...words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`;
