// What `minos check-system` advises about a mistake in the manifests.
import { composeAdvice } from "../../docker/compose/index.js";
import type { SetupAdvice } from "../../run/index.js";

/** The advice that differs from `moduleAdvice` if the nodes are pods. */
export const kubernetesAdvice: Partial<SetupAdvice> = {
  ...composeAdvice,
  withoutStatus: [
    "neither a label nor the client's `status` names a leader, so faults target random pods",
    "if the system has a leader, name its label in `x-minos.leader`, or add `status` (docs/clients.md)",
  ],
  noStatus: "correct the pod's readiness probe, or the client's `status`, which must answer within a second",
  noLeader: "neither the label of `x-minos.leader` nor the client's `status` ever named a leader",
  nameLeader: "compare `x-minos.leader` with the labels of the leader's pod, or let `status` answer with its name",
  faults: {
    kill: "the container must start again on its old data, and be ready within `x-minos.boot_timeout`",
    terminate:
      "the container must end on its stop signal, start again on its old data, and be ready within `x-minos.boot_timeout`",
    pause: "read the pod's log: after a pause, it must continue and become ready again",
    partition:
      "list in `x-minos.nodes` the pods that talk to each other; Minos can confirm a cut only on a link that carries traffic",
  },
};
