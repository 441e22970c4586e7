// The reads of one server's own replicas of a stream and of its consumers. A server without a replica answers null.
import type { JsonValue } from "../../../cluster/index.js";
import { allowedProgress, certainConsumers, consumerNamed, type ConsumerProgress, type Named } from "./consumers.js";
import { summaryOf } from "./messages.js";
import { matching, onStream, type Message, type ModelOptions, type Stream, type StreamOperations } from "./state.js";

export type ReplicaContent = { readonly messages: readonly Message[]; readonly newest: readonly Message[] };

function contentOf({ messages }: Stream): ReplicaContent {
  return { messages, newest: messages.filter((message) => message === matching(messages, message.subject).at(-1)) };
}

export function replicaOperations({ serverCount }: ModelOptions): StreamOperations {
  const ifHeld = ({ settings }: Stream, output: JsonValue) =>
    settings.config.num_replicas < serverCount ? [{ output }, { output: null }] : [{ output }];

  return {
    "replica-info": {
      kind: "replica-read",
      step: onStream((stream) => ifHeld(stream, summaryOf(stream))),
      hasCaughtUp: (seen: ReturnType<typeof summaryOf> | null, state) =>
        seen !== null && seen.life === state?.settings.life && seen.last >= state.last,
    },
    "replica-messages": {
      kind: "replica-read",
      step: onStream((stream) => ifHeld(stream, contentOf(stream))),
      hasCaughtUp: (seen: ReplicaContent | null, state) =>
        state !== null && (seen?.messages.at(-1)?.seq ?? 0) >= state.last,
    },
    "replica-consumer": {
      kind: "replica-read",
      audit: (choice) => certainConsumers(choice).map(({ name }) => ({ name })),
      step: onStream((stream, { name }: Named, seen: ConsumerProgress | null) => {
        const consumer = consumerNamed(stream, name);
        return consumer === undefined ? [] : ifHeld(stream, { name, ...allowedProgress(consumer, seen) });
      }),
      hasCaughtUp: (seen: (Named & ConsumerProgress) | null, state) =>
        seen !== null && seen.deliveries >= (consumerNamed(state, seen.name)?.deliveries ?? Infinity),
    },
  };
}
