// Sets up the executor on a fake cluster in virtual time, with sample faults.
import { nodeNames, type NodeName, type SystemTiming } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { builtInKinds } from "../faults/index.js";
import type { ClientControl } from "../faults/client-control.js";
import { limitsOf, type FaultRecord } from "../executors/contract.js";
import { createExecutor } from "../executors/confirming.js";
import type { Transitions } from "../executors/await-transition.js";
import type { TrialHooks, TrialLoopOptions } from "../executors/trials.js";
import { createFakeCluster, type Defects } from "./fake-cluster.js";
import { createVirtualTime, type VirtualTime } from "./virtual-time.js";
import type { Trial } from "../trial.js";
import { trialsOfList, type ListedFault } from "../written-list.js";

const nodes = nodeNames(6);
const groups = [
  { group: 0, members: nodes.slice(0, 3) },
  { group: 1, members: nodes.slice(3) },
];
export const [n1, n2, , n4] = nodes as readonly [NodeName, NodeName, NodeName, NodeName];

type Stamped = FaultRecord & { readonly atMs: number };

export interface Setup {
  readonly clients?: ClientControl;
  readonly defects?: Defects;
  readonly leaderOf?: (group: number, nowMs: number) => NodeName | null;
  readonly failRecordAt?: number;
  readonly timing?: SystemTiming;
  /** By default, the system always serves, and is not checked. */
  readonly hooks?: Partial<TrialHooks>;
  readonly timeLimitMs?: number;
  readonly needsSurvivor?: boolean;
  readonly interrupted?: AbortSignal;
  /** The transitions that have been sighted by a time. */
  readonly sightings?: (nowMs: number) => Transitions["sightings"];
  /** Operations under way, and called so far. */
  readonly load?: (nowMs: number) => readonly [underWay: number, called: number];
}

/** Sets up the executor for a list of faults, as a user writes it. */
export const setUp = (faults: readonly ListedFault[], setup: Setup = {}) => setUpTrials(trialsOfList(faults), setup);

export function setUpTrials(trials: readonly Trial[], setup: Setup = {}) {
  const { defects, leaderOf, failRecordAt, timing, load, clients, hooks, sightings, interrupted } = setup;
  const time = createVirtualTime();
  const cluster = createFakeCluster(nodes, time.nowMs, defects);
  const records: Stamped[] = [];
  const nemesis = createExecutor({
    kinds: builtInKinds(),
    cluster,
    trials,
    timeLimitMs: setup.timeLimitMs ?? 60_000,
    hooks: { untilServed: async () => true, ...hooks },
    interrupted,
    needsSurvivor: setup.needsSurvivor,
    transitions: {
      isUrgent: false,
      get sightings() {
        return sightings?.(time.nowMs()) ?? [];
      },
    },
    random: createRandom(1, "nemesis"),
    groups: () => groups,
    leaderOf: (group) => (leaderOf ?? ((wanted) => (wanted === 0 ? n1 : n4)))(group, time.nowMs()),
    record: (event) => {
      if (records.length === failRecordAt) throw new Error("disk full");
      records.push({ ...event, atMs: time.nowMs() });
    },
    ...(load === undefined
      ? {}
      : {
          load: { underWay: () => load(time.nowMs())[0], called: () => load(time.nowMs())[1], minCalled: 10 },
        }),
    ...(timing === undefined ? {} : { limits: limitsOf(timing) }),
    ...(clients === undefined ? {} : { clients }),
    nowMs: time.nowMs,
    delay: time.delay,
  });
  const stages = (): string[] => records.map(({ fault, stage }) => `${fault} ${stage}`);
  const stage = (name: string): Stamped => {
    const found = records.find((record) => record.stage === name);
    if (found === undefined) throw new Error(`no stage ${name} in ${stages().join(", ")}`);
    return found;
  };
  return { time, cluster, records, nemesis, stages, stage };
}

export const never = new AbortController().signal;

/**
 * Options for the loop of trials alone, without a cluster. Each fault is over at once, and the system always serves.
 */
export const loopOptions = ({ nowMs, delay }: VirtualTime): TrialLoopOptions => ({
  hooks: { untilServed: async () => true },
  timeLimitMs: 60_000,
  groupsOf: () => "all",
  gapMs: 2_000,
  patienceMs: 2_000,
  carryOut: async () => undefined,
  exactSequences: { carryOut: async () => undefined },
  backgrounds: { isAnyOn: false, endAll: async () => undefined },
  beginBackground: async () => undefined,
  undoLastingChanges: async () => false,
  nowMs,
  delay,
  sleepUntil: (atMs) => delay(atMs - nowMs(), never),
  stopped: never,
});

export const timed = { at_ms: 1_000, for_ms: 1_500 };
export const partition = (mode: "reset" | "drop" | "stall"): ListedFault => ({
  kind: "partition",
  shape: "isolate-leader",
  mode,
  group: 0,
  scope: "group",
  ...timed,
});
export const everyKind: readonly (readonly [string, ListedFault])[] = [
  ["kill", { kind: "kill", target: { by: "leader", group: 0 }, ...timed }],
  ["terminate", { kind: "terminate", target: { by: "follower", group: 0 }, ...timed }],
  ["restart", { kind: "restart", how: "kill", target: { by: "leader", group: 0 }, ...timed }],
  ["pause", { kind: "pause", target: { by: "minority", group: 1 }, ...timed }],
  ["reset", partition("reset")],
  ["drop", partition("drop")],
  ["stall", partition("stall")],
  ["bandwidth", { kind: "bandwidth", target: { by: "leader", group: 1 }, rate_kb_per_s: 1, ...timed }],
  ["latency", { kind: "latency", target: { by: "leader", group: 1 }, latency_ms: 200, jitter_ms: 20, ...timed }],
];
export const fourStages = ["0 requested", "0 confirmed-on", "0 heal-requested", "0 confirmed-off"];
export const nothingSeen = ["0 requested", "0 unconfirmed", "0 heal-requested"];
