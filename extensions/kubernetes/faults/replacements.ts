// The faults that let Kubernetes replace pods, as each upgrade, drain and change of a setting does.
//
//   old pod   --- running ---|-- terminating: hooks, SIGTERM, grace period --|
//   new pod                                                                   |-- starting --|--- ready ---
//
// Unlike a restarted process, a new pod has a new address, runs its init containers again, and has lost all files
// outside its volumes. It may have the name of the old one, so the two are told apart by their uids.
import * as v from "valibot";
import type { NodeName } from "../../../cluster/index.js";
import type { PodRemoval, Pods } from "../pods/part.js";
import { allOrFirstError } from "../../../common/index.js";
import {
  alternatives,
  confirmAll,
  confirmGathered,
  confirmNodes,
  defineKind,
  isNewProcess,
  listTargets,
  oneOf,
  planProcessFault,
  seenAtNode,
  singleNodeRoles,
  type Action,
  type Confirmation,
  type Sample,
} from "../../../nemesis/index.js";
import {
  confirmPodsReady,
  graceMsOf,
  podPollMs,
  podsIn,
  reactionMs,
  withoutEffect,
  sharedByPodFaults,
} from "./common.js";

const removals = ["delete", "evict", "force"] as const satisfies readonly PodRemoval[];

const sharedByReplacements = {
  ends: (_: unknown, targets: readonly string[]) => `Waiting for the new pods of ${listTargets(targets)}`,
  needs: ["replace-pods"],
  ...sharedByPodFaults,
  endsWithoutLoad: () => true,
} as const;

/** What the story says that Minos did to a pod, by the field `how`. */
const removalPhrases = { delete: "deleted", evict: "asked Kubernetes to evict", force: "forcibly deleted" } as const;

export const deletePod = defineKind("delete-pod", {
  fields: { how: v.pipe(oneOf(removals), v.description("A deletion, an eviction, or a deletion by force.")) },
  ...sharedByReplacements,
  description:
    "Removes the target's pod, which its controller then replaces. With `how: delete`, the pod gets its grace period. With `how: evict`, a disruption budget may refuse that, which is no failure and tests nothing. With `how: force`, the new pod may start while the old one still runs, so Minos never chooses that by itself.",
  confirmedOn:
    "the API server shows the pod as terminating or gone, and its process has exited. After `force`, the API server's word is enough",
  confirmedOff: "a pod with another uid is ready, and the node reports that it is ready",
  title: ({ how }) => (how === "force" ? "delete pod by force" : `${how} pod`),
  tests: ["replaced-pods"],
  phrase: (faults, { nodes }) => `${alternatives(faults.map(({ how }) => removalPhrases[how]))} the pod of ${nodes}`,
  platformMs: 15_000,
  plan: ({ how }, nodes, view) => planProcessFault(nodes, view, removePods(podsIn(view), nodes, how)),
  // Kubernetes promises at most one pod for each member of a StatefulSet, and `force` breaks that promise.
  draw: ({ target, random }) => ({ target: target(), how: random.pick(["delete", "evict"] as const) }),
});

export const rollingRestart = defineKind("rolling-restart", {
  ...sharedByReplacements,
  description:
    "Replaces the pods of the target and of all its replicas, one after another. The replacement goes on as soon as a new pod is ready, so it also tests the readiness probe.",
  confirmedOn: "the first pod is terminating or gone",
  confirmedOff: "each replica has a ready pod with another uid, and reports that it is ready",
  title: () => "rolling restart",
  tests: ["rolling-restarts", "replaced-pods"],
  phrase: (_, { nodes }) => `began a rolling restart of ${nodes}`,
  // The guess is for three pods.
  platformMs: 45_000,
  plan(_, targets, view) {
    const pods = podsIn(view);
    const replicas = view.nodes.filter((node) => targets.some((target) => pods.replicasOf(target).includes(node)));
    return planProcessFault(replicas, view, rollPods(pods, replicas));
  },
  draw: ({ target }) => ({ target: target(singleNodeRoles) }),
});

/** The pods that a fault has asked Kubernetes to replace. */
class OldPods {
  readonly #uids = new Map<NodeName, string>();

  constructor(private readonly pods: Pods) {}

  get nodes(): readonly NodeName[] {
    return [...this.#uids.keys()];
  }

  add(node: NodeName): void {
    const pod = this.pods.podOf(node);
    if (pod === null) throw new Error(`${node} has no pod`);
    this.#uids.set(node, pod.uid);
  }

  spare(node: NodeName): void {
    this.#uids.delete(node);
  }

  readonly isGone = (node: NodeName): boolean => this.pods.podOf(node)?.uid !== this.#uids.get(node);

  readonly isLeaving = (node: NodeName): boolean => this.isGone(node) || this.pods.podOf(node)?.isTerminating === true;

  /** Whether an old pod is still in its grace period, which no heal can shorten. */
  readonly isAnyTerminating = (): boolean => this.nodes.some((node) => this.isLeaving(node) && !this.isGone(node));

  confirmReplaced(before: Sample): Confirmation {
    const confirmNew = confirmNodes(this.nodes, {}, (node, sample) => {
      const isReplaced = this.isGone(node) && isNewProcess(node, before, sample);
      const uids = [this.#uids.get(node) ?? null, this.pods.podOf(node)?.uid ?? null];
      return seenAtNode(isReplaced, { has_new_pod: isReplaced, extra: { uid: uids } });
    });
    return confirmAll(confirmNew, confirmPodsReady(this.pods, this.nodes));
  }
}

function removePods(pods: Pods, nodes: readonly NodeName[], how: PodRemoval): Action {
  const old = new OldPods(pods);
  const graceMs = graceMsOf(pods, nodes);

  async function remove(node: NodeName): Promise<void> {
    old.add(node);
    if ((await pods.remove(node, how)) === "refused") old.spare(node);
  }

  const confirmEnded = (before: Sample): Confirmation =>
    confirmNodes(old.nodes, { processes: nodes }, (node, sample) => {
      const hasExited = sample.processes.get(node)?.state === "exited" || isNewProcess(node, before, sample);
      const extra = { is_pod_leaving: old.isLeaving(node), has_exited: hasExited };
      return seenAtNode(old.isLeaving(node) && (hasExited || how === "force"), { extra });
    });

  return {
    begin: () => allOrFirstError(nodes.map(remove)),
    end: async () => undefined,
    callMustSucceed: true,
    startsNodes: true,
    pollMs: podPollMs,
    timeToBeginMs: graceMs + reactionMs,
    outlastsFinalHeal: old.isAnyTerminating,
    confirmOn: ({ last }) =>
      old.nodes.length === 0
        ? withoutEffect({ cause: "eviction-refused", message: "a disruption budget refused the eviction" })
        : confirmEnded(last),
    confirmOff: ({ last }) => old.confirmReplaced(last),
  };
}

function rollPods(pods: Pods, nodes: readonly NodeName[]): Action {
  const old = new OldPods(pods);
  const graceMs = graceMsOf(pods, nodes);

  return {
    async begin() {
      for (const node of nodes) old.add(node);

      const rolling: NodeName[] = [];
      for (const node of nodes) if (!rolling.includes(node)) rolling.push(...(await pods.beginRollingRestart(node)));
    },
    end: async () => undefined,
    callMustSucceed: true,
    startsNodes: true,
    pollMs: podPollMs,
    timeToBeginMs: reactionMs,
    timeToEndMs: (bootMs) => reactionMs + nodes.length * (graceMs + bootMs),
    outlastsFinalHeal: old.isAnyTerminating,
    confirmOn: () =>
      confirmGathered(() => {
        const leaving = old.nodes.filter(old.isLeaving);
        return { confirmed: leaving.length > 0, evidence: { extra: { leaving } } };
      }),
    confirmOff: ({ last }) => old.confirmReplaced(last),
  };
}
