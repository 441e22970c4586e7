// Pauses one candidate of an election (extensions/applications/election/workload.ts), as a long garbage collection or a frozen virtual machine
// would. Its lease runs out meanwhile. When it wakes up, it may lead on for a moment, but must then notice.
import type { NodeName } from "../../../cluster/index.js";
import {
  candidateField,
  counterIncrease,
  defineKind,
  describeCandidate,
  planOnNodes,
  type Action,
  type CandidateRole,
  type Sample,
} from "../../../nemesis/index.js";

function pauseCandidate(nodes: readonly NodeName[], candidate: CandidateRole | undefined): Action {
  const probes = { clients: nodes };
  /** Confirms that a counter of the clients has grown since the sample `before`. */
  const confirmIncrease = (counter: "paused" | "resumed", before: Sample) => ({
    probes: () => probes,
    evaluate(sample: Sample) {
      const count = nodes.reduce((sum, node) => sum + counterIncrease(node, counter, before, sample), 0);
      return { confirmed: count > 0, evidence: { extra: { [counter]: count } } };
    },
  });

  return {
    begin: async (_, control) => control.clients().trouble(nodes, { how: "pause", candidate }),
    end: async (_, control) => control.clients().trouble(nodes, null),
    probesBefore: probes,
    confirmOn: ({ last }) => confirmIncrease("paused", last),
    confirmOff({ last }, beforeHeal) {
      const hasPaused = nodes.some((node) => counterIncrease(node, "paused", last, beforeHeal) > 0);
      // If no candidate had the role, none was paused, and there is nothing to wait for.
      if (!hasPaused) return { probes: () => probes, evaluate: () => ({ confirmed: true, evidence: {} }) };
      return confirmIncrease("resumed", last);
    },
  };
}

export const clientPause = defineKind("client-pause", {
  fields: candidateField,
  description:
    "Pauses the process of one candidate in an [election](applications.md#faults-of-candidates) with SIGSTOP. Minos chooses among the candidates that are connected to the target.",
  confirmedOn: "the candidate has got the signal",
  confirmedOff: "the request that Minos sent to the candidate during the pause has ended",
  layer: "clients",
  needs: ["pause-clients"],
  needsOfSystem: "a client command that runs on this machine",
  onlyByName: true,
  problems: (_fault, { leaseMs }) => (leaseMs === undefined ? ["only the workload election has candidates"] : []),
  phrase(faults, { lasting }) {
    const candidate = describeCandidate(faults);
    return candidate === undefined ? undefined : `paused ${candidate} ${lasting}`;
  },
  plan: planOnNodes((nodes, { candidate }) => pauseCandidate(nodes, candidate)),
  draw: ({ members }) => ({ target: { by: "name" as const, nodes: members } }),
});
