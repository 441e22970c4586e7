// Runs the workload against directories in memory, which are correct unless they are given a defect.
import { judge, type Verdict } from "../../../../checker/index.js";
import type { EntryInput, Events, WatchEvent, WatchInput } from "../watching.js";
import type { HistoryEvent, JsonValue } from "../../../../history/index.js";
import type { PlannedOperation } from "../../../../workloads/generator.js";
import { testOptions } from "../../../../workloads/testing/options.js";
import { simulate } from "../../../../workloads/testing/simulated-store.js";
import type { WorkloadOptions } from "../../../../workloads/workload.js";
import { watch } from "../index.js";
import { orderedWatches } from "../checker.js";

export class Server {
  readonly log: { readonly key: JsonValue; readonly event: WatchEvent }[] = [];
  /** The next revision of each watcher. */
  readonly watchers = new Map<number, number>();
  revision = 1;
  oldest = 1;

  readonly perform = ({ function: called, key, input }: PlannedOperation): JsonValue => {
    const { name, value = null, watcher, from } = input as EntryInput & WatchInput;
    if (called === "events") return this.events(key, watcher);
    if (called === "watch") this.watchers.set(watcher, from);
    else {
      this.revision += 1;
      this.log.push({ key, event: [this.revision, name, value] });
    }
    return called === "watch" ? null : this.revision;
  };

  events(key: JsonValue, watcher: number): Events {
    const from = this.watchers.get(watcher) ?? 0;
    if (from < this.oldest) return { events: [], oldest: this.oldest };
    this.watchers.set(watcher, Math.max(from, this.revision + 1));
    const expected = this.log.slice(this.log.findLastIndex(({ event }) => event[0] < from) + 1);
    return { events: expected.filter((one) => one.key === key).map(({ event }) => event) };
  }
}

const nodes = testOptions.nodes.slice(0, 3);

/** `disturb` is called once, after 200 ms. */
export function play(disturb: (server: Server) => unknown, more: Partial<WorkloadOptions> = {}, lostReplies = 0) {
  const options = {
    ...testOptions,
    nodes,
    concurrency: 12,
    keys: 1,
    ratePerS: 500,
    timeLimitMs: 500,
    own: { watcher_answers: 3 },
    ...more,
  };
  const run = watch.create(options, 1);
  const server = new Server();
  let isDisturbed = false;
  const perform = (operation: PlannedOperation, nowMs: number): JsonValue => {
    if (nowMs > 200 && !isDisturbed) disturb(server);
    isDisturbed ||= nowMs > 200;
    return server.perform(operation);
  };
  const behaviour = { nodes: 3, concurrency: options.concurrency, seed: 1, latencyMs: 4, lostReplies, perform };
  const played = simulate(behaviour, [run.load, run.finalReads(500)]);
  const first = played.events.find((one) => one.type === "invoke" && one.phase === "final-read");
  const events = played.events.flatMap((one): HistoryEvent[] =>
    one === first && one.type === "invoke" ? [{ type: "phase", phase: "final-read", time: one.time }, one] : [one],
  );
  return { ...played, events };
}

export const verdictOf = (events: readonly HistoryEvent[]): Verdict =>
  judge({ mode: "history", events, checker: orderedWatches, initial: null, nodes });
