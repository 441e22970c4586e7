// The entries that only a run on Kubernetes lists, with the rules for their witnesses (witness.ts).
import type { PlatformService } from "./pods/part.js";
import { nodeEvents } from "../../history/index.js";
import {
  isDuring,
  nemesisIf,
  type NotTestedEntry,
  type RemedyOf,
  type WitnessInput,
  type WitnessRule,
} from "../../run/index.js";

const hasPods = ({ platform }: WitnessInput): boolean => platform !== undefined;

const whyNoNewPod: WitnessRule = ({ fault, node, facts }) =>
  facts.evidenceAt(fault, "confirmed-off").nodes?.[node]?.has_new_pod === true
    ? null
    : { why: `${node} was not seen to serve from a new pod` };

const whyNotCutFrom =
  (service: PlatformService): WitnessRule =>
  ({ fault, node, facts }) => {
    const wasCut = facts.evidenceAt(fault, "confirmed-on").nodes?.[node] !== undefined;
    const isOfService = facts.specOf(fault, "cut-off")?.from === service;
    return wasCut && isOfService ? null : { why: `it did not cut ${node} off from this service` };
  };

const whyMachineNotMissed: WitnessRule = ({ fault, facts }) =>
  facts.evidenceAt(fault, "confirmed-off").machine?.was_missed === true
    ? null
    : { why: "Kubernetes was not seen to miss the machine, and to take it back" };

/** A group may also lack its leader only until that has restarted, so another one must have followed. */
const whyNoFailover: WitnessRule = ({ fault, facts }) => {
  const lackedLeader = facts.evidenceAt(fault, "confirmed-on").during_failover === true;
  const changes = nodeEvents(facts.input.history.others, "leader-change");
  const hasNewLeader = changes.some(({ time }) => isDuring(fault, time));
  return lackedLeader && hasNewLeader ? null : { why: "no failover was under way" };
};

const byReplacements: RemedyOf = ({ can }) => nemesisIf(can("replace-pods"), "replaced-pods");
const byCuts: RemedyOf = ({ can }) => nemesisIf(can("cut-off-pods"), "cut-off-pods");

export const notTested: Readonly<Record<string, NotTestedEntry>> = {
  "replaced-pods": {
    topic: "replaced pods",
    message: "A node that returns in a new pod was not tested. That takes a pod that is deleted or evicted.",
    applies: hasPods,
    whyNoEffect: whyNoNewPod,
    remedy: byReplacements,
    comesBefore: "missing-fsyncs",
  },
  "rolling-restarts": {
    topic: "rolling restarts",
    message: "A rolling restart was not tested. That takes a new pod for each replica, one after another.",
    applies: hasPods,
    whyNoEffect: whyNoNewPod,
    remedy: byReplacements,
    comesBefore: "missing-fsyncs",
  },
  "lost-api-server": {
    topic: "pods without the API server",
    message: "A node that loses the API server was not tested. That takes a cut between its pod and the API server.",
    applies: hasPods,
    whyNoEffect: whyNotCutFrom("api-server"),
    remedy: byCuts,
    comesBefore: "missing-fsyncs",
  },
  "lost-dns": {
    topic: "pods without DNS",
    message: "A node that cannot resolve names was not tested. That takes a cut between its pod and DNS.",
    applies: hasPods,
    whyNoEffect: whyNotCutFrom("dns"),
    remedy: byCuts,
    comesBefore: "thread-races",
  },
  "lost-machines": {
    topic: "lost machines",
    message: "The loss of a machine was not tested. That takes a cut that lasts until Kubernetes calls it not ready.",
    applies: hasPods,
    whyNoEffect: whyMachineNotMissed,
    remedy: ({ can }) =>
      can("cut-off-machines") ? { nemesis: "lost-machines" } : { change: "--nemesis lost-machines --allow machines" },
    comesBefore: "replaced-pods",
  },
  "killed-operators": {
    topic: "crashes of the operator",
    message: "A crash of the operator was not tested. That takes a kill of the operator in the middle of a failover.",
    applies: ({ platform }) => platform?.hasOperator === true,
    concernsAllNodes: true,
    whyNoEffect: whyNoFailover,
    remedy({ system, replicas, can }) {
      if (system.electsLeaders === false || replicas < 2) return null;
      if (can("kill-operator")) return { nemesis: "killed-operators" };
      return { change: "--nemesis killed-operators --allow operator, with its name in `x-minos.operator`" };
    },
    comesBefore: "replaced-pods",
  },
  // No run on Kubernetes can test this entry.
  "kubernetes-limits": {
    topic: "failures of volumes and of the control plane",
    message:
      "On Kubernetes, Minos has no faults of disks, clocks, members or versions. Nor does it reboot a machine, take a volume away, or disturb the control plane itself.",
    applies: hasPods,
  },
};
