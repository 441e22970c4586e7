// The fault `kill-operator` finds operators that keep a part of a failover only in their memory.
//
// A failover takes several steps, such as fencing the old leader, promoting a new one and moving a label. The restarted
// operator must find out from the cluster which of them are done. A kill at any other time shows little, so the
// evidence says whether a group was between two leaders.
import type { GroupLayout, NodeStatus } from "../../../cluster/index.js";
import type { Pods } from "../pods/part.js";
import { agreedLeader, defineKind, statusesOf, type Action } from "../../../nemesis/index.js";
import { confirmByProbe, podPollMs, podsIn, reactionMs, sharedByPodFaults } from "./common.js";

/** A kubelet waits up to this long before it restarts a container that has ended several times. */
const maxBackOffMs = 300_000;

export const killOperator = defineKind("kill-operator", {
  description: "Kills the containers of the operator with SIGKILL. Their kubelets start them again.",
  confirmedOn: "none of the operator's earlier containers has a live process",
  confirmedOff: "the operator runs again, and its pods are ready",
  title: () => "kill operator",
  begins: () => "The operator is killed",
  ends: () => "Waiting for the operator",
  tests: ["killed-operators"],
  needs: ["kill-operator"],
  ...sharedByPodFaults,
  problems: ({ target }) =>
    target.by === "all" ? [] : ['all nodes share the operator, so give it the target { by: "all" }'],
  // The fault claims no node, so it keeps no other fault from one.
  phrase(_, { records: [record] }) {
    const isDuringFailover = record?.evidence.some(({ evidence }) => evidence.during_failover === true) === true;
    return `killed the operator${isDuringFailover ? " while no leader served" : ""}`;
  },
  takesMajority: false,
  plan: (_fault, _nodes, view) => ({
    type: "planned",
    targets: [],
    action: { ...kill(podsIn(view), view.groups), nodes: [] },
  }),
  draw: () => ({ target: { by: "all" as const } }),
});

function kill(pods: Pods, groups: readonly GroupLayout[]): Action {
  let oldContainers: readonly string[] = [];
  let isDuringFailover = false;
  let isBack = false;

  return {
    async begin(cluster) {
      oldContainers = (await pods.observeOperator()).containers;
      if (oldContainers.length === 0) throw new Error("the operator does not run");
      await pods.killOperator();

      // The nodes are asked only now, because a failover could end between an earlier answer and the kill.
      const statuses = await statusesOf(cluster);
      isDuringFailover = groups.some((group) => lacksLeader(group, statuses));
    },
    end: async () => undefined,
    callMustSucceed: true,
    pollMs: podPollMs,
    timeToEndMs: () => maxBackOffMs + reactionMs,
    outlastsFinalHeal: () => !isBack,
    confirmOn: () =>
      confirmByProbe(async () => {
        const { containers } = await pods.observeOperator();
        const confirmed = !oldContainers.some((id) => containers.includes(id));
        return { confirmed, evidence: { during_failover: isDuringFailover, extra: { killed: oldContainers } } };
      }),
    confirmOff: () =>
      confirmByProbe(async () => {
        const { containers, isReady } = await pods.observeOperator();
        isBack = isReady && containers.length >= Math.max(1, oldContainers.length);
        return { confirmed: isBack, evidence: { extra: { containers, is_ready: isReady } } };
      }),
  };
}

/** Whether a group that has leaders agrees on none, or on one that is not ready. */
function lacksLeader(layout: GroupLayout, statuses: readonly NodeStatus[]): boolean {
  const reports = statuses.flatMap(({ groups }) => groups.filter(({ group }) => group === layout.group));
  if (reports.every(({ leader }) => leader === undefined)) return false;

  // Only the members that answer have a say. Otherwise the survivor of two would never count as their leader.
  const members = layout.members.filter((member) => statuses.some(({ node }) => node === member));
  const leader = agreedLeader(statuses, { ...layout, members });
  return !statuses.some(({ node, ready }) => node === leader && ready);
}
