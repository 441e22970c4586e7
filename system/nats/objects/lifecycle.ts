// The operations on a stream as a whole: its creation with drawn settings, its deletion, and a change of its leader.
import type { DrawContext, ObjectView } from "../../../extensions/model-based/index.js";
import { addressableStream, mayHaveDeposedLeader } from "./state.js";
import type { ModelOptions, StreamOperations, StreamSettings, StreamState } from "./state.js";

/** NATS sizes the files of a stream by its limit. With this one, each has 32 kB, so a few messages span several files. */
export const smallLimitBytes = 125_000;

const limits = [{ max_msgs: 10 }, { max_msgs_per_subject: 1 }, { max_msgs_per_subject: 2 }];

export function drawReplicas({ random }: Pick<DrawContext, "random">, { serverCount }: ModelOptions): number {
  return random.chance(0.3) ? 1 : Math.min(3, serverCount);
}

function drawSettings(choice: DrawContext<StreamState>, options: ModelOptions): StreamSettings {
  const { random, unique: life } = choice;
  const storage = random.chance(0.2) ? "memory" : "file";

  return {
    life,
    ...(mayHaveDeposedLeader(choice) && { mayGetLateRequests: true }),
    subjects: ["a", "b", "c", "d"].slice(0, random.integer(2, 4)).map((letter) => `${life}.${letter}`),
    messageBytes: random.pick([[20], [20, 200, 6_000], [3_000, 6_000]]),
    config: {
      storage,
      num_replicas: drawReplicas(choice, options),
      max_msgs: -1,
      max_msgs_per_subject: -1,
      ...(random.chance(0.3) && random.pick(limits)),
      max_bytes: random.chance(0.7) ? smallLimitBytes : -1,
      compression: storage === "file" && random.chance(0.3) ? "s2" : "none",
      ...(options.hasBatches && random.chance(0.5) && { allow_atomic: true }),
    },
  };
}

/** Whether the stream exists in some of its possible states, and not in others. */
const isInDoubt = ({ states }: ObjectView<StreamState>): boolean =>
  new Set(states.map((state) => state?.settings.life)).size > 1;

export const lifecycleOperations = (options: ModelOptions): StreamOperations => ({
  "stream-delete": {
    kind: "write",
    weight: 2.5,
    draw(choice) {
      // Most operations come between the faults, but a deletion matters most while some server cannot learn of it.
      const isWanted = !choice.isCalm || choice.random.chance(0.2);
      return isWanted && addressableStream(choice) !== null ? null : undefined;
    },
    step: () => ({ state: null }),
    audit: (choice) => (isInDoubt(choice) ? [null] : []),
  },
  "stream-create": {
    kind: "write",
    weight: 1_000,
    draw: (choice) => (choice.state === null && !isInDoubt(choice) ? drawSettings(choice, options) : undefined),
    step(state, settings: StreamSettings) {
      if (state === null) return { state: { settings, last: 0, messages: [], consumers: [] } };
      // NATS accepts the same creation again, and refuses any other.
      return state.settings.life === settings.life ? {} : [];
    },
    audit: (choice) => (choice.state === null ? [drawSettings(choice, options)] : []),
  },
  "stream-step-down": {
    kind: "write",
    weight: 1,
    draw: (choice) => ((addressableStream(choice)?.settings.config.num_replicas ?? 0) > 1 ? null : undefined),
    step: () => ({}),
  },
});
