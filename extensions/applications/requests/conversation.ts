// Follows one connection between two services: it cuts the bytes into requests, and pairs these with their answers.
//
// The bytes come from a capture of packets, or from the relay of a fault. The relay also learns where each request and
// each answer lies in the bytes that it has just read, so it can break the connection at exactly that place.
//
// A conversation has *lost its place* if its decoder says so, if an answer comes for which no request waits, or if a limit keeps it
// from following. It then names the requests only by their order (protocols/unreadable.ts). So no later break counts as a hit of
// a kind that it may have missed, and the verdict lists the link as not tested.
import type { Unreadable } from "../../../history/index.js";
import type { DirectedLink } from "../../../cluster/index.js";
import type { FrameContent } from "./ids.js";
import type { Reading } from "./keys.js";
import type { Sighting } from "./kinds.js";
import { possibleKeysIn } from "./possible-keys.js";
import { protocolOf } from "./protocols/index.js";
import {
  beginsTls,
  LostPlace,
  type Decoder,
  type Frame,
  type Message,
  type Protocol,
  type Side,
} from "./protocols/protocol.js";
import { errorsOf, type Refusal } from "./protocols/refusal.js";
import { insertsInOrder, tableOf } from "./protocols/sql.js";
import { UnreadableDecoder } from "./protocols/unreadable.js";
import type { RequestTrace } from "./trace.js";
import { joined, nobody, type Owners } from "./votes.js";
import type { TracedRequest } from "./events.js";

/** A longer frame probably means that the decoder has lost its place. */
const maxFrameBytes = 8 * 1024 * 1024;
const maxUnanswered = 10_000;
/** A batch that has piled up during an outage names many ids at once. A long answer mostly lists them for the client, which says little. */
const maxIds: Readonly<Record<Side, number>> = { caller: 2_000, server: 200 };
/** Keys are looked for only in the first frames of a message. An answer may have one more for each id of its request, as that to a batch insert has. */
const maxFramesWithKeys = 50;

/** A request whose record is not complete yet. */
export type OpenRequest = { -readonly [Field in keyof TracedRequest]: TracedRequest[Field] };

/** A request or an answer whose last byte has just arrived. It is a step on the way of each of its `ids`. */
export interface Passage extends Sighting {
  /** The tiers of the link and the kind, such as "worker>db: DELETE FROM jobs WHERE id = ?". All ids and all runs share it. */
  readonly step: string;
  /** The ids that were not known before this passage's request was answered, as when a poll hands out a job. */
  readonly idsOfAnswer: readonly number[];
  readonly request: OpenRequest;
  /** Whether the request certainly changes nothing. */
  readonly isRead: boolean;
  /** How the request can get each of its `errors`. */
  readonly refusals: readonly Refusal[];
  /** Where it lies in the bytes that were given to `read`. `start` is 0 if it began in earlier ones. */
  readonly start: number;
  readonly end: number;
}

type Answer = Extract<Message, { type: "answer" }>;

/** A request, with what the keys of its latest message have told. */
interface Followed {
  readonly request: OpenRequest;
  readonly reading: Reading;
}

interface Unanswered extends Followed {
  readonly correlation: number | string | undefined;
  /** The ids that the request, or its transaction, had when it was sent. */
  readonly knownIds: readonly number[];
}

/** What the frames of one message have said so far. */
interface Content {
  ids: readonly number[];
  readonly frames: FrameContent[];
}

const noContent = (): Content => ({ ids: [], frames: [] });

const union = (first: readonly number[], second: readonly number[], max = maxIds.caller): readonly number[] =>
  second.length === 0 ? first : [...new Set([...first, ...second])].slice(0, max);

export class Conversation {
  /** The number of the connection. A connection that is opened later has a greater one. */
  readonly number: number;
  #protocol: Protocol | undefined;
  #decoder: Decoder | undefined;
  #unreadable: Unreadable | undefined;
  /** For each side, the bytes of its incomplete frame, and the earlier frames of its incomplete message. */
  readonly #unread: Record<Side, { bytes: Buffer; content: Content }> = {
    caller: { bytes: Buffer.alloc(0), content: noContent() },
    server: { bytes: Buffer.alloc(0), content: noContent() },
  };
  readonly #unanswered: Unanswered[] = [];
  #transaction: { readonly number: number; owners: Owners; hasData: boolean } | null = null;
  /** Whether a small number has stood for an id since the connection was last idle. */
  #hasIdOfKey = false;

  /**
   * With `isJoinedLate`, the start of the connection was not seen. Its requests are then recorded, but faults do not learn
   * their kinds, which may lack the text of a prepared statement.
   */
  constructor(
    private readonly trace: RequestTrace,
    private readonly link: DirectedLink,
    private readonly isJoinedLate = false,
  ) {
    this.number = trace.nextNumber();
  }

  /** Whether no request and no transaction is under way. */
  get isIdle(): boolean {
    return this.#unanswered.length === 0 && this.#transaction === null;
  }

  /** How many of the bytes that a side has sent are no complete frame yet, or no complete request that could be refused. */
  unfinishedLength(side: Side): number {
    return this.#unread[side].bytes.length + (side === "caller" ? (this.#decoder?.refusableLength ?? 0) : 0);
  }

  /** How many requests must be answered before this one, or -1 if it is not awaited any more. */
  positionOf(request: OpenRequest): number {
    const position = this.#unanswered.findIndex((unanswered) => unanswered.request === request);
    return this.#unanswered[position]?.correlation === undefined ? position : 0;
  }

  /**
   * Takes the next bytes of one side, which were sent `ageMs` ago. Calls `onPassage` for each request and each answer
   * that they complete. That function may mark the request as broken.
   */
  read(side: Side, bytes: Buffer, ageMs = 0, onPassage?: (passage: Passage) => void): void {
    if (this.#decoder === undefined) {
      this.#protocol = protocolOf(bytes, side);
      this.#decoder = this.#protocol?.createDecoder((kind) => this.trace.kinds.of(this.link).has(kind));
    }
    if (this.#decoder === undefined && this.isJoinedLate) return;

    const unread = this.#unread[side];
    unread.bytes = unread.bytes.length === 0 ? bytes : Buffer.concat([unread.bytes, bytes]);
    const time = this.trace.nowNs() - Math.round(ageMs * 1e6);

    let start = 0;
    while (unread.bytes.length > 0) {
      const frame = this.#nextFrame(side, performance.now() - ageMs);
      if (frame === null) return;

      const { content } = unread;
      if (this.#unreadable !== "encrypted") {
        const read = this.trace.ids.read(unread.bytes.subarray(0, frame.length), frame.values);
        content.ids = union(content.ids, read.ids, maxIds[side]);

        const askedIdCount = side === "server" ? (this.#unanswered[0]?.request.ids.length ?? 0) : 0;
        if (read.values.length > 0 && content.frames.length < maxFramesWithKeys + askedIdCount)
          content.frames.push(read);
      }
      unread.bytes = unread.bytes.subarray(frame.length);
      if (frame.message === undefined) continue;

      unread.content = noContent();
      const place = { start, end: Math.max(0, bytes.length - unread.bytes.length) };
      start = place.end;
      this.#take(frame.message, content, time, (passage) => onPassage?.({ ...passage, ...place }));
    }
  }

  /** Records the requests that will get no answer any more. */
  giveUpUnanswered(): void {
    for (const { request } of this.#unanswered.splice(0)) this.trace.record(request);
  }

  #nextFrame(side: Side, timeMs: number): Frame | null {
    const { bytes } = this.#unread[side];
    let reason: Unreadable = beginsTls(bytes) ? "encrypted" : "unknown";
    try {
      const frame = this.#decoder?.[side](bytes, timeMs);
      if (frame === null && bytes.length < maxFrameBytes) return null;
      if (frame != null && frame.length > 0) return frame;
      if (frame === null) reason = "lost-place";
    } catch (error) {
      if (error instanceof LostPlace) reason = "lost-place";
    }
    return this.#stopNaming(reason)[side](bytes, timeMs);
  }

  /** Returns the decoder that takes over. */
  #stopNaming(reason: Unreadable): Decoder {
    this.giveUpUnanswered();
    this.#transaction = null;
    this.#unreadable = reason;
    this.#decoder = new UnreadableDecoder(reason);
    return this.#decoder;
  }

  /** Whether the answers from this message on could be paired with the wrong requests. */
  #isOutOfStep(message: Message): boolean {
    if (this.#unreadable !== undefined || (message.type !== "request" && message.type !== "answer")) return false;
    if (message.correlation !== undefined) return false;
    if (message.type === "request") return this.#unanswered.length >= maxUnanswered;

    // In a connection that was joined late, the request may have come earlier.
    return this.#unanswered.length === 0 && !this.isJoinedLate;
  }

  #addData({ ids }: Content): void {
    const request = this.#unanswered[0]?.request;
    if (request !== undefined) request.ids = union(request.ids, ids);
  }

  /** Handles a complete message. `pass` sees its request before that is recorded. */
  #take(
    message: Message,
    content: Content,
    time: number,
    pass: (passage: Omit<Passage, "start" | "end">) => void,
  ): void {
    if (message.type === "ignored") return;
    if (message.type === "data") return this.#addData(content);
    if (message.type === "cancel") return this.#giveUp(message);
    if (this.#isOutOfStep(message)) return void this.#stopNaming("lost-place");
    if (this.isIdle) this.#hasIdOfKey = false;

    const asked = message.type === "answer" ? this.#takeUnanswered(message) : undefined;
    const followed =
      message.type === "answer"
        ? asked && this.#answer(asked, message, content, time)
        : this.#begin(message, content, time);
    if (followed === undefined) return;

    const { request, reading } = followed;
    const refusals = (message.type === "request" && message.refusals) || [];
    const sighting = { ...this.#sightingOf(request, message), errors: errorsOf(refusals) };
    if (!this.isJoinedLate) this.trace.learn(this.link, sighting);
    const step = `${this.trace.kinds.of(this.link).name}: ${request.kind}`;
    const idsOfAnswer = message.type === "request" ? [] : sighting.ids.filter((id) => !asked?.knownIds.includes(id));
    const isRead = this.#protocol?.isRead?.(request.kind) === true;
    pass({ ...sighting, step, idsOfAnswer, request, isRead, refusals });

    if (message.type === "answer" && message.isInTransaction !== true) this.#transaction = null;
    const awaitsAnswer = message.type === "request" && message.isOneWay !== true;
    if (awaitsAnswer && this.#unanswered.length < maxUnanswered)
      this.#unanswered.push({ request, correlation: message.correlation, reading, knownIds: sighting.ids });
    else this.trace.record(request);
  }

  #begin(message: Extract<Message, { kind: string }>, content: Content, time: number): Followed {
    const { from: caller, to: server } = this.link;
    const kind = this.trace.kinds.of(this.link).bounded(message.kind);
    const isPush = message.type === "push";
    const expected = (isPush ? undefined : this.#transaction?.owners) ?? nobody;
    const reading = this.#follow(isPush ? "server" : "caller", kind, content, expected);

    const request = { time, caller, server, connection: this.number, kind, ids: union(content.ids, reading.ids) };
    if (isPush) return { request: { ...request, pushed: true }, reading };
    const { shown } = message;
    return {
      request: { ...request, ...(shown !== undefined && { shown }), transaction: this.#transaction?.number },
      reading,
    };
  }

  /** The request to which an answer belongs. Undefined if that request was not seen. */
  #takeUnanswered(answer: Pick<Answer, "correlation">): Unanswered | undefined {
    const position = this.#unanswered.findIndex(({ correlation }) => correlation === answer.correlation);
    return position < 0 ? undefined : this.#unanswered.splice(position, 1)[0];
  }

  #giveUp(cancel: Pick<Answer, "correlation">): void {
    const asked = this.#takeUnanswered(cancel);
    if (asked !== undefined) this.trace.record(asked.request);
  }

  /** Completes a request with its answer. */
  #answer(asked: Unanswered, answer: Answer, content: Content, time: number): Followed {
    const { request } = asked;
    const ofRequest = joined([{ ids: request.ids }, asked.reading]);
    const expected = request.ids.length > 0 ? ofRequest : joined([ofRequest, this.#transaction?.owners ?? nobody]);
    const reading = this.#follow("answer", request.kind, content, expected);
    // A request that looks a row up by its key may get the id only in its answer, and that explains the key.
    asked.reading.explain(reading);

    request.ids = union(request.ids, union(content.ids, reading.ids, maxIds.server));
    request.answer = { time, summary: answer.summary };

    if (answer.isInTransaction === true)
      this.#transaction ??= { number: this.trace.nextNumber(), owners: nobody, hasData: false };
    if (this.#transaction === null) return { request, reading };

    request.transaction = this.#transaction.number;
    const owners = joined([this.#transaction.owners, { ids: request.ids }, asked.reading, reading]);
    this.#transaction.owners = { ...owners, ids: owners.ids.slice(0, maxIds.caller) };
    this.#transaction.hasData ||= answer.hasData;
    return { request, reading };
  }

  /** Follows the keys of a request, of a message that the server has pushed, or of an answer. */
  #follow(source: Side | "answer", kind: string, { frames }: Content, expected: Owners): Reading {
    const isAnswer = source === "answer";
    const found = tableOf(kind);
    const table = found && { name: found.name, isKeyFirst: isAnswer && found.answersWithKey };
    const formOfAnswer = /^INSERT/i.test(kind) ? "new rows" : "answer";

    const { from, to } = this.link;
    const reading = this.trace.keys.follow({
      subject: `${this.trace.kinds.of(this.link).name} ${source} ${kind}`,
      ...(source === "caller" ? { sender: from, receiver: to } : { sender: to, receiver: from }),
      rows: frames.map(({ ids, values }) => ({ ids, keys: possibleKeysIn(values, table) })),
      expected,
      form: isAnswer ? formOfAnswer : "request",
      isInOrder: isAnswer && expected.ids.length > 1 && insertsInOrder(kind),
    });
    this.#hasIdOfKey ||= reading.isByNumber === true;
    return reading;
  }

  #sightingOf({ kind, ids }: OpenRequest, message: Message): Sighting {
    const moment = message.type === "request" ? "request" : "answer";
    const hasOwnData = message.type === "push" || (message.type === "answer" && message.hasData);
    return {
      kind,
      moment,
      connection: this.number,
      ids: union(ids, this.#transaction?.owners.ids ?? []),
      hasIdOfKey: this.#hasIdOfKey,
      hasData: hasOwnData || this.#transaction?.hasData === true,
      unreadable: this.#unreadable,
    };
  }
}
