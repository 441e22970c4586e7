// The operations of durable pull consumers. Each consumer is a Raft group of its own, whose leader reads a replica of the
// stream that may lag. So a fetch may find nothing, or a message that has just been removed. But a consumer must not skip
// a message, deliver an acknowledged one again, or forget its progress.
import type { DrawContext } from "../../../extensions/model-based/index.js";
import { drawSeq } from "./messages.js";
import { addressableStream, isFromCurrentLeader, matching, mayHaveDeposedLeader, onStream } from "./state.js";
import type { Consumer, Delivery, Stream, StreamOperations, StreamState } from "./state.js";

export type Named = { readonly name: string };
export type ConsumerSettings = Pick<Consumer, "name" | "subject"> & {
  /** The number of the first message, or else the `deliver_policy` of NATS. */
  readonly start: number | "all" | "last_per_subject";
};
export type Acknowledgement = Named & Omit<Delivery, "number">;
export type ConsumerProgress = Pick<Consumer, "position" | "deliveries">;
type ConsumerInfo = ConsumerProgress & { readonly awaitedAcks: number };

const maxConsumers = 3;
/** Where a consumer starts matters only if the stream has a past. So most consumers wait for this many messages. */
const minMessagesBefore = 8;

export const consumerNamed = (state: StreamState, name: string): Consumer | undefined =>
  state?.consumers.find((consumer) => consumer.name === name);

const withConsumer = (stream: Stream, changed: Consumer): Stream => ({
  ...stream,
  consumers: stream.consumers.map((consumer) => (consumer.name === changed.name ? changed : consumer)),
});

/** The consumers that exist in every possible state. */
export function certainConsumers(choice: DrawContext<StreamState>): readonly Consumer[] {
  const { consumers = [] } = choice.state ?? {};
  return consumers.filter(({ name }) => choice.states.every((state) => consumerNamed(state, name) !== undefined));
}

function drawConsumer(choice: DrawContext<StreamState>): Consumer | undefined {
  const consumers = addressableStream(choice) === null ? [] : certainConsumers(choice);
  return consumers.length === 0 ? undefined : choice.random.pick(consumers);
}

function drawName(choice: DrawContext<StreamState>): Named | undefined {
  const consumer = drawConsumer(choice);
  return consumer && { name: consumer.name };
}

function drawOpenDelivery(choice: DrawContext<StreamState>): Acknowledgement | undefined {
  const consumer = drawConsumer(choice);
  if (consumer === undefined || consumer.unacknowledged.length === 0) return undefined;

  const { seq, ackSubject } = choice.random.pick(consumer.unacknowledged);
  return { name: consumer.name, seq, ackSubject };
}

/** The progress that is nearest to `seen` among those that are allowed. Lost deliveries may have added to it. */
export const allowedProgress = (consumer: Consumer, seen: ConsumerProgress | null): ConsumerProgress => ({
  position: Math.max(consumer.position, seen?.position ?? 0),
  deliveries: Math.max(consumer.deliveries, seen?.deliveries ?? 0),
});

const owedMessages = ({ messages }: Stream, { subject, position, owesFrom }: Consumer) =>
  matching(messages, subject).filter(({ seq }) => seq > position && seq >= (owesFrom ?? Infinity));

/** How many of the owed messages may have been lost on their way before this delivery. */
const lostBefore = ({ number }: Delivery, { lost, deliveries }: Consumer): number =>
  lost + Math.max(0, number - deliveries - 1);

/** The delivery itself if it is allowed, and otherwise the one that was due, or null. */
function allowedDelivery(stream: Stream, consumer: Consumer, seen: Delivery): Delivery | null {
  const { subject, acknowledged } = consumer;
  const wanted = matching(stream.messages, subject);
  const due = owedMessages(stream, consumer)[lostBefore(seen, consumer)];

  const message = stream.messages.find(({ seq }) => seq === seen.seq);
  const isUnwanted = seen.seq > stream.last || (message !== undefined && !wanted.includes(message));
  const hasSkipped = due !== undefined && due.seq < seen.seq;
  if (!isUnwanted && !hasSkipped && !acknowledged.includes(seen.seq)) return seen;
  return due === undefined ? null : { ...seen, seq: due.seq };
}

function delivered(stream: Stream, consumer: Consumer, delivery: Delivery): Stream {
  const skipped = owedMessages(stream, consumer).filter(({ seq }) => seq < delivery.seq);

  return withConsumer(stream, {
    ...consumer,
    ...allowedProgress(consumer, { position: delivery.seq, deliveries: delivery.number }),
    lost: lostBefore(delivery, consumer) - skipped.length,
    // A consumer of the newest values has chosen them by now, so it owes all later messages.
    owesFrom: consumer.owesFrom ?? stream.last + 1,
    unacknowledged: [...consumer.unacknowledged.filter(({ seq }) => seq !== delivery.seq), delivery],
  });
}

function newConsumer({ name, subject, start }: ConsumerSettings): Consumer {
  const owesFrom = typeof start === "number" ? start : { all: 1, last_per_subject: null }[start];
  return { name, subject, owesFrom, position: 0, deliveries: 0, lost: 0, unacknowledged: [], acknowledged: [] };
}

export const consumerOperations: StreamOperations = {
  "consumer-create": {
    kind: "write",
    weight: 3,
    draw(choice): ConsumerSettings | undefined {
      const { random, unique } = choice;
      const stream = addressableStream(choice);
      if (stream === null || stream.consumers.length >= maxConsumers) return undefined;
      if (stream.last < minMessagesBefore && random.chance(0.8)) return undefined;

      const subject = random.chance(0.5) ? random.pick(stream.settings.subjects) : null;
      const start = random.pick<ConsumerSettings["start"]>(["all", "last_per_subject", drawSeq(stream, random)]);
      return { name: `c${unique}`, subject, start };
    },
    step: onStream((stream, settings: ConsumerSettings) => {
      if (consumerNamed(stream, settings.name) !== undefined) return {};
      return { state: { ...stream, consumers: [...stream.consumers, newConsumer(settings)] } };
    }),
  },
  "consumer-delete": {
    kind: "write",
    weight: 3,
    // A late copy of the creation could bring the consumer back.
    draw: (choice) => (mayHaveDeposedLeader(choice) ? undefined : drawName(choice)),
    step: onStream((stream, { name }: Named) => ({
      state: { ...stream, consumers: stream.consumers.filter((consumer) => consumer.name !== name) },
    })),
  },
  "consumer-step-down": {
    kind: "write",
    weight: 0.5,
    draw: (choice) => (choice.state?.settings.config.num_replicas === 1 ? undefined : drawName(choice)),
    step: () => ({}),
  },
  fetch: {
    kind: "write",
    weight: 30,
    draw: drawName,
    step: onStream((stream, { name }: Named, seen: Delivery | null | undefined) => {
      const consumer = consumerNamed(stream, name);
      if (consumer === undefined || seen === undefined || seen === null) return {};
      return { output: allowedDelivery(stream, consumer, seen), state: delivered(stream, consumer, seen) };
    }),
  },
  acknowledge: {
    kind: "write",
    weight: 20,
    draw: drawOpenDelivery,
    step: onStream((stream, { name, seq }: Acknowledgement, seen) => {
      const consumer = consumerNamed(stream, name);
      // An acknowledgement without an answer obliges the consumer to nothing.
      if (consumer === undefined || seen === undefined) return {};

      const unacknowledged = consumer.unacknowledged.filter((delivery) => delivery.seq !== seq);
      const acknowledged = [...consumer.acknowledged, seq];
      return { state: withConsumer(stream, { ...consumer, unacknowledged, acknowledged }) };
    }),
    // A delivery from before the faults must still be open to its acknowledgement.
    audit: (choice) =>
      certainConsumers(choice).flatMap(({ name, unacknowledged }) =>
        unacknowledged.slice(-1).map(({ seq, ackSubject }) => ({ name, seq, ackSubject })),
      ),
  },
  // Only the consumer's leader remembers a refusal, so the message may come again, but need not. The later fetches show
  // whether a redelivery makes the consumer skip a message, or repeat one that has been acknowledged meanwhile.
  // A redelivery that is lost on its way looks like any lost delivery, and so excuses one skipped message.
  refuse: { kind: "write", weight: 4, draw: drawOpenDelivery, step: () => ({}) },
  "consumer-names": {
    kind: "read",
    // The meta leader answers, and it may learn of a new consumer a moment after the client. So only audits ask.
    weight: 0,
    step: onStream(({ consumers }) => ({ output: consumers.map(({ name }) => name).toSorted() })),
  },
  "consumer-info": {
    kind: "read",
    weight: 3,
    draw: (choice) => (isFromCurrentLeader(choice) ? drawName(choice) : undefined),
    step: onStream((stream, { name }: Named, seen: ConsumerInfo) => {
      const consumer = consumerNamed(stream, name);
      if (consumer === undefined) return [];

      const progress = allowedProgress(consumer, seen);
      const awaitedAcks = Math.min(seen.awaitedAcks, progress.deliveries - consumer.acknowledged.length);
      return { output: { ...progress, awaitedAcks } };
    }),
    isReliable: (_seen, object) => isFromCurrentLeader(object),
    audit: (choice) => certainConsumers(choice).map(({ name }) => ({ name })),
  },
};
