// The model of a stream whose messages expire, by the stream's `max_age` or by a time of their own. Minos does not know the
// servers' clocks, so it allows such a message to be there or not. A message with the time `never` must stay.
// Source: https://github.com/nats-io/nats-architecture-and-design/blob/main/adr/ADR-43.md
import type { DrawContext, ModelOperation } from "../../../extensions/model-based/index.js";
import { drawReplicas } from "./lifecycle.js";
import type { ReplicaContent } from "./replicas.js";
import { mayHaveDeposedLeader, type Message, type ModelOptions } from "./state.js";

type Settings = {
  readonly life: number;
  readonly config: {
    readonly storage: "file";
    readonly num_replicas: number;
    readonly max_age: number;
    readonly allow_msg_ttl: true;
  };
};

export type ExpiringState = {
  readonly settings: Settings;
  readonly last: number;
  /** The messages that must never expire. */
  readonly lasting: readonly Message[];
} | null;

type Publication = Omit<Message, "seq"> & { readonly ttl: string | null };

const life = 0;
const subjects = { lasting: `${life}.lasting`, expiring: `${life}.expiring` };
const maxLasting = 40;

function drawSettings(choice: DrawContext<ExpiringState>, options: ModelOptions): Settings {
  // An unanswered creation is repeated, because NATS would refuse one with other settings.
  const earlier = choice.states.find((state) => state !== null);
  if (earlier !== undefined) return earlier.settings;

  // allowances.ts names the bug that rules `max_age` out.
  const maxAgeNs = options.provokesKnownBugs ? choice.random.pick([2e9, 8e9]) : 0;
  const replicas = drawReplicas(choice, options);
  return { life, config: { storage: "file", num_replicas: replicas, max_age: maxAgeNs, allow_msg_ttl: true } };
}

const lastingMessage = (id: number): Publication => ({ subject: subjects.lasting, id, bytes: 20, ttl: "never" });

function drawPublication({ state, random, unique }: DrawContext<ExpiringState>): Publication | undefined {
  if (state === null) return undefined;
  if (state.lasting.length < maxLasting && random.chance(0.1)) return lastingMessage(unique);

  const expiresByAge = state.settings.config.max_age > 0 && random.chance(0.5);
  return { subject: subjects.expiring, id: unique, bytes: 20, ttl: expiresByAge ? null : random.pick(["1s", "2s"]) };
}

export const expiryOperations = (options: ModelOptions): Readonly<Record<string, ModelOperation<ExpiringState>>> => ({
  "stream-create": {
    kind: "write",
    draw: (choice) => (choice.state === null ? drawSettings(choice, options) : undefined),
    step: (state, settings: Settings) => ({ state: state ?? { settings, last: 0, lasting: [] } }),
    audit: (choice) => (choice.state === null ? [drawSettings(choice, options)] : []),
  },
  publish: {
    kind: "write",
    draw: drawPublication,
    step(state, { ttl, ...message }: Publication) {
      if (state === null) return [];

      const seq = state.last + 1;
      const lasting = ttl === "never" ? [...state.lasting, { seq, ...message }] : state.lasting;
      return { output: seq, state: { ...state, last: seq, lasting } };
    },
    audit: ({ unique }) => [lastingMessage(unique)],
  },
  "message-get": {
    kind: "read",
    weight: 0.3,
    draw: ({ state, random }) =>
      state === null ? undefined : { subject: subjects.lasting, seq: random.integer(1, state.last + 1) },
    step: (state, { seq }: Pick<Message, "seq">) => ({
      output: state?.lasting.find((message) => message.seq >= seq) ?? null,
    }),
    isReliable: (_seen, object) => !mayHaveDeposedLeader(object),
    audit: ({ state }) => [1, state?.last ?? 1].map((seq) => ({ subject: subjects.lasting, seq })),
  },
  "replica-messages": {
    kind: "replica-read",
    draw: () => subjects.lasting,
    step(state) {
      if (state === null) return [];

      const held = { output: { messages: state.lasting, newest: state.lasting.slice(-1) } };
      return state.settings.config.num_replicas < options.serverCount ? [held, { output: null }] : held;
    },
    hasCaughtUp: (seen: ReplicaContent | null, state) =>
      state !== null && (seen?.messages.at(-1)?.seq ?? 0) >= state.last,
  },
});
