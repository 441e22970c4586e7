// The requests of JetStream's API as the client of the objects needs them, and the parts of their answers that it reads.
// The library's own wrappers hide which server has answered, and check or repeat some requests themselves.
// Source: https://docs.nats.io/reference/reference-protocols/nats_api_reference
import type { ServerConnection } from "./connections.js";
import type { Message } from "./state.js";

/** One stream, as one operation reaches it. */
export interface StreamSite {
  readonly stream: string;
  readonly connection: ServerConnection;
  /** A connection of the system account to the same server. */
  readonly asOperator: ServerConnection;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export const errorCodes = {
  consumerNotFound: 10_014,
  noMessageFound: 10_037,
  sequenceNotFound: 10_043,
  deletionFailed: 10_057,
  streamNotFound: 10_059,
  wrongLastSequence: 10_071,
} as const;

export class ApiError extends Error {
  constructor(
    readonly code: number,
    readonly description: string,
  ) {
    super(`${description} (${code})`);
  }
}

/** Parses an answer. Throws ApiError if it reports one. */
export function parsed(text: string): unknown {
  const answer = JSON.parse(text) as { readonly error?: { err_code: number; description: string } };
  if (answer.error !== undefined) throw new ApiError(answer.error.err_code, answer.error.description);
  return answer;
}

export const hasCode = (error: unknown, code: number): boolean => error instanceof ApiError && error.code === code;

/** A handler for `catch` that turns the ApiError with this code into an answer. */
export const answerFor =
  <const Answer>(code: number, answer: Answer) =>
  (error: unknown): Answer => {
    if (hasCode(error, code)) return answer;
    throw error;
  };

/** Sends a request such as `STREAM.PURGE` for the site's stream, or for one of its consumers. */
export async function ask<Answer>(site: StreamSite, verb: string, body?: object, consumer?: string): Promise<Answer> {
  const subject = ["$JS.API", verb, site.stream].concat(consumer ?? []).join(".");
  const payload = body === undefined ? "" : JSON.stringify(body);
  return parsed(await site.connection.request({ subject, body: payload }, site.signal)) as Answer;
}

interface Replicated {
  readonly cluster?: {
    readonly leader?: string;
    /** When that server became the leader. Servers before 2.12 do not say. */
    readonly leader_since?: string;
    readonly replicas?: readonly { readonly name: string }[];
  };
}

export interface StreamInfo extends Replicated {
  readonly config: { readonly subjects: readonly string[] };
  readonly state: Readonly<Record<"first_seq" | "last_seq" | "messages", number>> & { readonly num_subjects?: number };
}

export interface ConsumerInfo extends Replicated {
  readonly name: string;
  readonly delivered: { readonly consumer_seq: number; readonly stream_seq: number };
  readonly num_ack_pending: number;
}

/** Followers answer too while a group has no leader. The server that answers never lists itself among the replicas. */
export function fromLeader<Info extends Replicated>(info: Info, { connection }: StreamSite): Info {
  if (connection.nats.info?.cluster === undefined) return info;

  const { leader, replicas = [] } = info.cluster ?? {};
  if (leader === undefined || replicas.some(({ name }) => name === leader)) throw new Error("a follower has answered");
  return info;
}

export const summaryIn = ({ config, state }: StreamInfo) => ({
  life: Number(config.subjects[0]?.split(".")[1]),
  last: state.last_seq,
  first: state.messages === 0 ? null : state.first_seq,
  count: state.messages,
  subjects: state.num_subjects ?? 0,
});

export const progressIn = ({ delivered }: ConsumerInfo) => ({
  position: delivered.stream_seq,
  deliveries: delivered.consumer_seq,
});

/** The body repeats the id, so that a read shows damage to any part of it. */
export const bodyOf = ({ id, bytes }: Pick<Message, "id" | "bytes">): string => "".padEnd(bytes, `${id} `);

/** A message with a damaged body gets the id -1, which no message of the model has. */
export function messageIn(seq: number, fullSubject: string, body: string): Message {
  const subject = fullSubject.slice(fullSubject.indexOf(".") + 1);
  const message = { seq, subject, id: Number.parseInt(body, 10) || -1, bytes: body.length };
  return bodyOf(message) === body ? message : { ...message, id: -1 };
}
