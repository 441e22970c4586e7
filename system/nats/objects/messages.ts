// The operations that add the messages of a stream, remove them, and read them through its leader.
import type { Random } from "../../../common/index.js";
import type { DrawContext, ObjectView } from "../../../extensions/model-based/index.js";
import { smallLimitBytes } from "./lifecycle.js";
import { addressableStream, certainStream, isFromCurrentLeader } from "./state.js";
import { matching, mayHaveDeposedLeader, onStream } from "./state.js";
import type { Message, ModelOptions, Stream, StreamOperations, StreamState } from "./state.js";

export type Publication = Omit<Message, "seq"> & {
  /** The message is stored only if this is the number of its subject's newest message, or 0 for none. */
  readonly after?: number;
  /** The message replaces all earlier ones of its subject. */
  readonly rollsUp?: true;
};
/** Messages that are stored together, or not at all. */
export type Batch = readonly Omit<Message, "seq">[];
export type Deletion = { readonly seq: number; readonly erases: boolean };
/** Removes the messages of a subject, or of all: those before `seq`, or all but the newest `keep`, or else all. */
export type Purge = { readonly subject: string | null; readonly seq?: number; readonly keep?: number };
/** Finds the message with a number, the newest of a subject, or the first of a subject from a number on. */
export type Query = { readonly subject?: string; readonly seq?: number };

/** The answer to a publication whose condition fails, and to the deletion of an absent message. */
export const refused = "refused";

/** The writer stays well below the limit of bytes, because the model does not know how NATS counts them. */
const maxContent = { messages: 50, bytes: 0.6 * smallLimitBytes };

function isFull(state: StreamState): boolean {
  const { messages = [] } = state ?? {};
  const bytes = messages.reduce((sum, message) => sum + message.bytes, 0);
  return messages.length >= maxContent.messages || bytes >= maxContent.bytes;
}

/** Removes all `candidates` but the newest `count`. With the count -1, which stands for no limit, it removes none. */
function keepNewest(messages: readonly Message[], candidates: readonly Message[], count: number): readonly Message[] {
  const removed = count < 0 ? [] : candidates.slice(0, Math.max(0, candidates.length - count));
  return messages.filter((message) => !removed.includes(message));
}

const isOfLife = (subject: string, { settings }: Stream): boolean => subject.startsWith(`${settings.life}.`);

function published(stream: Stream, { subject, id, bytes, rollsUp }: Publication): Stream {
  const { config } = stream.settings;
  const last = stream.last + 1;

  let messages: readonly Message[] = [...stream.messages, { seq: last, subject, id, bytes }];
  messages = keepNewest(messages, matching(messages, subject), config.max_msgs_per_subject);
  messages = keepNewest(messages, messages, config.max_msgs);
  if (rollsUp === true) messages = keepNewest(messages, matching(messages, subject), 1);
  return { ...stream, last, messages };
}

function found({ messages }: Stream, { subject, seq }: Query): Message | undefined {
  if (subject === undefined) return messages.find((message) => message.seq === seq);

  const candidates = matching(messages, subject);
  return seq === undefined ? candidates.at(-1) : candidates.find((message) => message.seq >= seq);
}

/** What a server tells of a stream without reading its messages. */
export const summaryOf = ({ settings, last, messages }: Stream) => ({
  life: settings.life,
  last,
  first: messages[0]?.seq ?? null,
  count: messages.length,
  subjects: new Set(messages.map(({ subject }) => subject)).size,
});

/** How far a stream has certainly come. */
export type Progress = Pick<ReturnType<typeof summaryOf>, "life" | "last">;
/** `lastOfSameTerm` is set if the leader lacked messages at first, and then had them up to this number (leader-info.ts). */
export type LeaderSummary = ReturnType<typeof summaryOf> & { readonly lastOfSameTerm?: number };

function certainProgress(object: ObjectView<StreamState>): Progress | null {
  const stream = certainStream(object);
  return stream && { life: stream.settings.life, last: Math.min(...object.states.map((state) => state?.last ?? 0)) };
}

/** Draws the number of a message. Mistakes hide at the ends, so those come most often. The message may be gone. */
export function drawSeq({ settings, last, messages }: Stream, random: Random): number {
  const newestOfSubject = matching(messages, random.pick(settings.subjects)).at(-1);
  const any = messages[random.integer(0, messages.length)];
  const message = random.pick([messages[0], messages.at(-1), newestOfSubject, any, any, undefined]);
  return message?.seq ?? random.integer(1, Math.max(1, last));
}

/** The stream, if the draws may remove messages from it. allowances.ts names the bug that rules some streams out. */
function removableStream(object: ObjectView<StreamState>, { provokesKnownBugs }: ModelOptions): StreamState {
  const stream = addressableStream(object);
  if (stream === null || stream.last === 0) return null;

  const { storage, max_msgs: maxInAll, max_msgs_per_subject: maxPerSubject } = stream.settings.config;
  const hasLimit = maxInAll > 0 || maxPerSubject > 0;
  return hasLimit && storage === "file" && !provokesKnownBugs ? null : stream;
}

function drawPublication(choice: DrawContext<StreamState>, options: ModelOptions): Publication | undefined {
  const { random, unique, states, pending } = choice;
  const stream = certainStream(choice);
  if (stream === null || states.some(isFull)) return undefined;

  const subject = random.pick(stream.settings.subjects);
  const plain = { subject, id: unique, bytes: random.pick(stream.settings.messageBytes) };
  if (random.chance(0.03) && removableStream(choice, options) !== null) return { ...plain, rollsUp: true };

  // The leader tests a condition before the message enters its log, so a pending write could come in between.
  if (pending.length > 0 || random.chance(0.8)) return plain;
  const earlier = matching(stream.messages, subject).at(random.chance(0.8) ? -1 : -2);
  return { ...plain, after: earlier?.seq ?? 0 };
}

function drawBatch(choice: DrawContext<StreamState>): Batch | undefined {
  const { random, unique, states } = choice;
  const stream = certainStream(choice);
  if (stream?.settings.config.allow_atomic !== true || states.some(isFull)) return undefined;

  const { subjects, messageBytes } = stream.settings;
  const drawMessage = () => ({ subject: random.pick(subjects), id: unique, bytes: random.pick(messageBytes) });
  return Array.from({ length: random.integer(2, 3) }, drawMessage);
}

function drawPurge(choice: DrawContext<StreamState>, options: ModelOptions): Purge | undefined {
  const { random } = choice;
  const stream = removableStream(choice, options);
  if (stream === null) return undefined;

  const subject = random.chance(0.6) ? random.pick(stream.settings.subjects) : null;
  // A late copy of a purge up to a number does no further harm.
  const isByNumber = mayHaveDeposedLeader(choice) || random.chance(0.4);
  if (!isByNumber) return random.chance(0.5) ? { subject, keep: random.integer(1, 4) } : { subject };

  // allowances.ts names the bug that a purge up to a removed message would meet.
  const seq = drawSeq(stream, random);
  const isStored = choice.states.every((state) => state !== null && found(state, { seq }) !== undefined);
  return isStored || subject !== null || options.provokesKnownBugs ? { subject, seq } : undefined;
}

const isReliableWrite = (seen: unknown, object: ObjectView<StreamState>): boolean =>
  seen !== refused || (isFromCurrentLeader(object) && object.pending.length === 0);

export const messageOperations = (options: ModelOptions): StreamOperations => ({
  "stream-info": {
    kind: "read",
    weight: 3,
    draw: certainProgress,
    step: (state) => ({ output: state && summaryOf(state) }),
    // The server that says "not found" need not be the one that has confirmed the creation.
    isReliable: (seen: LeaderSummary | null, object) =>
      seen !== null && (isFromCurrentLeader(object) || seen.lastOfSameTerm !== undefined),
  },
  publish: {
    kind: "write",
    weight: 50,
    draw: (choice) => drawPublication(choice, options),
    step: onStream((stream, publication: Publication) => {
      const { subject, after } = publication;
      if (!isOfLife(subject, stream)) return [];
      if (after !== undefined && after !== (found(stream, { subject })?.seq ?? 0)) return { output: refused };

      return { output: stream.last + 1, state: published(stream, publication) };
    }),
    isReliable: isReliableWrite,
    // A removal has no number. But a replica that has this marker has applied all removals before it.
    audit: ({ state, unique }) => [{ subject: `${state?.settings.life}.marker`, id: unique, bytes: 20 }],
  },
  "batch-publish": {
    kind: "write",
    weight: 3,
    draw: drawBatch,
    step: onStream((stream, batch: Batch) => {
      if (!batch.every(({ subject }) => isOfLife(subject, stream))) return [];
      return { output: stream.last + batch.length, state: batch.reduce(published, stream) };
    }),
  },
  "message-delete": {
    kind: "write",
    weight: 10,
    draw(choice) {
      const stream = removableStream(choice, options);
      return stream === null ? undefined : { seq: drawSeq(stream, choice.random), erases: choice.random.chance(0.3) };
    },
    step: onStream((stream, { seq }: Deletion) => {
      const messages = stream.messages.filter((message) => message.seq !== seq);
      return messages.length === stream.messages.length ? { output: refused } : { state: { ...stream, messages } };
    }),
    isReliable: isReliableWrite,
  },
  purge: {
    kind: "write",
    weight: 4,
    draw: (choice) => drawPurge(choice, options),
    step: onStream((stream, { subject, seq = Infinity, keep = 0 }: Purge) => {
      const candidates = matching(stream.messages, subject).filter((message) => message.seq < seq);
      return { state: { ...stream, messages: keepNewest(stream.messages, candidates, keep) } };
    }),
  },
  "message-get": {
    kind: "read",
    weight: 8,
    draw(choice) {
      const { state, random } = choice;
      if (state === null || !isFromCurrentLeader(choice)) return undefined;

      const subject = random.pick(state.settings.subjects);
      const seq = drawSeq(state, random);
      return random.pick<Query>([{ seq }, { subject }, { subject, seq }]);
    },
    step: onStream((stream, query: Query) => ({ output: found(stream, query) ?? null })),
    isReliable: (_seen, object) => isFromCurrentLeader(object),
    audit({ state, random }): readonly Query[] {
      if (state === null) return [];

      const subject = random.pick(state.settings.subjects);
      return [{ subject }, { seq: drawSeq(state, random) }, { subject, seq: drawSeq(state, random) }];
    },
  },
});
