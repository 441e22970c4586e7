// The faults that cut a pod or a whole machine off from Kubernetes, while its clients still reach it.
//
// Many systems keep their leader's lease in the API server, or let an operator appoint the leader. A leader that cannot
// reach the API server does not learn that it was replaced, and must stop serving by itself. A test connection confirms
// each cut: it must fail while the cut's rule counts dropped packets, and succeed again after the heal.
import {
  isAboutLostConnection,
  showsMistake,
  type Cluster,
  type NodeEnd,
  type NodeName,
} from "../../../cluster/index.js";
import { platformServices, type PlatformService, type Pods, type Reachability } from "../pods/part.js";
import { allOrFirstError } from "../../../common/index.js";
import {
  confirmAll,
  defineKind,
  listTargets,
  observationOfNodes,
  oneOf,
  planProcessFault,
  seenAtNode,
  singleNodeRoles,
  whyDisksMustBeSpared,
  type Action,
  type ClusterView,
  type Confirmation,
  type NodeControl,
  type PlannedFault,
} from "../../../nemesis/index.js";
import { confirmByProbe, confirmPodsReady, podPollMs, podsIn, withoutEffect, sharedByPodFaults } from "./common.js";

const serviceNames: Readonly<Record<PlatformService, string>> = { "api-server": "the API server", dns: "DNS" };

export const cutOff = defineKind("cut-off", {
  fields: { from: oneOf(platformServices) },
  description:
    "Drops the packets between the target's pod and a service of Kubernetes, while its peers and its clients still reach it. The field `from` is `api-server` or `dns`.",
  confirmedOn: "a test connection from the pod, which succeeded before, fails, and the kernel has dropped packets",
  confirmedOff: "the test connection succeeds, and the node and its pod are ready",
  title: ({ from }) => `cut off from ${serviceNames[from]}`,
  begins: ({ from }, targets) => `Cut off from ${serviceNames[from]}: ${listTargets(targets)}`,
  tests: ["lost-api-server", "lost-dns"],
  needs: ["cut-off-pods"],
  ...sharedByPodFaults,
  phrase: (faults, { nodes, lasting, listed }) =>
    `cut ${nodes} off from ${listed(faults.map(({ from }) => serviceNames[from]))} ${lasting}`,
  endsWithoutLoad: () => true,
  // The cut outlasts its node's process and pod, so only the same cut could undo it.
  mayBeOverlaidBy: ({ from }, later) => !("from" in later) || later.from !== from,
  plan: ({ from }, nodes, view) => planProcessFault(nodes, view, cutPods(podsIn(view), nodes, from)),
  draw: ({ target, random }) => ({ target: target(singleNodeRoles), from: random.pick(platformServices) }),
});

export const isolateMachine = defineKind("isolate-machine", {
  description:
    "Cuts the target's machine off from all other machines and from the control plane. All nodes on that machine are affected: they run on, and their clients still reach them. See [faults of Kubernetes](kubernetes.md#faults).",
  confirmedOn: "a test connection from the machine to the API server fails, and the kernel has dropped packets",
  confirmedOff: "the test connection succeeds, and the machine, its nodes and their pods are ready",
  title: () => "isolated machine",
  begins: (_, targets) => `The machine of ${listTargets(targets)} is cut off`,
  ends: (_, targets) => `The machine of ${listTargets(targets)} is connected again`,
  tests: ["lost-machines"],
  needs: ["cut-off-machines"],
  ...sharedByPodFaults,
  phrase: (_, { nodes, lasting }) => `cut the machine of ${nodes} off from the rest of the cluster ${lasting}`,
  outage: "cut",
  takesAway: "machine",
  plan: (_, targets, view) => planIsolation(targets, view),
  draw: ({ target }) => ({ target: target(singleNodeRoles) }),
});

const isCut = ({ isReached, droppedPackets }: Reachability): boolean => !isReached && droppedPackets > 0;

const extraOf = ({ isReached, droppedPackets }: Reachability) => ({
  is_reached: isReached,
  dropped_packets: droppedPackets,
});

function cutPods(pods: Pods, nodes: readonly NodeName[], service: PlatformService): Action {
  /** The nodes that are cut off. A network policy may keep a pod from the service anyway, and no heal could show there. */
  const victims: NodeName[] = [];

  async function cut(node: NodeName): Promise<void> {
    if (!(await pods.probe(node, service)).isReached) return;
    victims.push(node);
    await pods.setCutOff(node, service, true);
  }

  function confirmEach(isWanted: (seen: Reachability) => boolean): Confirmation {
    const observe = async (node: NodeName) => {
      const seen = await pods.probe(node, service);
      return [node, seenAtNode(isWanted(seen), { extra: extraOf(seen) })] as const;
    };
    return confirmByProbe(async () => observationOfNodes(await allOrFirstError(victims.map(observe))));
  }

  return withoutKubernetes(pods, nodes, {
    begin: () => allOrFirstError(nodes.map(cut)),
    end: () => allOrFirstError(victims.map((node) => pods.setCutOff(node, service, false))),
    confirmOn: () =>
      victims.length === 0
        ? withoutEffect({ cause: "never-reached", message: `the target did not reach ${serviceNames[service]} anyway` })
        : confirmEach(isCut),
    confirmOff: () => confirmEach(({ isReached }) => isReached),
  });
}

function planIsolation(targets: readonly NodeName[], view: ClusterView): PlannedFault {
  const pods = podsIn(view);
  const machineOf = (node: NodeName): string | null => pods.podOf(node)?.machine ?? null;

  const [machine = null, ...others] = new Set(targets.map(machineOf));
  if (machine === null) return { type: "void", reason: "the target is on no machine", transient: true };
  if (others.length > 0) return { type: "void", reason: "the targets are on several machines", transient: false };

  const nodes = view.nodes.filter((node) => machineOf(node) === machine);
  const whyNoSurvivors = view.needsSurvivor === true ? whyDisksMustBeSpared(nodes, view) : null;
  const obstacle = pods.whyMachineIsSpared(machine) ?? whyNoSurvivors;
  if (obstacle !== null) return { type: "void", reason: `${machine} is spared: ${obstacle}`, transient: false };

  return planProcessFault(nodes, view, cutMachine(pods, machine, nodes));
}

function cutMachine(pods: Pods, machine: string, nodes: readonly NodeName[]): Action {
  let wasMissed = false;

  async function probe() {
    const seen = await pods.probeMachine(machine);
    wasMissed ||= !seen.isReady;
    return seen;
  }

  async function isMachineMissed(): Promise<boolean> {
    // A probe that fails shows nothing, and must not keep the machine from being healed.
    if (!wasMissed) await probe().catch(() => undefined);
    return wasMissed;
  }

  const confirmMachine = (isWanted: (seen: Awaited<ReturnType<typeof probe>>) => boolean): Confirmation =>
    confirmByProbe(async () => {
      const seen = await probe();
      const evidence = { machine: { name: machine, was_missed: wasMissed }, extra: extraOf(seen) };
      return { confirmed: isWanted(seen), evidence };
    });

  return withoutKubernetes(pods, nodes, {
    begin: () => pods.setMachineCutOff(machine, true),
    async end() {
      await isMachineMissed();
      await pods.setMachineCutOff(machine, false);
    },
    isMachineMissed,
    confirmOn: () => confirmMachine(isCut),
    confirmOff: () => confirmMachine(({ isReached, isReady }) => isReached && isReady),
  });
}

/** A request that a cut has swallowed may time out this long after the heal. A deposed leader also learns its fate then. */
const lateExitMs = 30_000;

/**
 * Adds what follows from any time without Kubernetes. It is common practice for a program to exit then, and to rely on
 * its kubelet. An operator may also replace the pod. So such an exit is no crash, and the end waits for the pods.
 */
function withoutKubernetes(pods: Pods, nodes: readonly NodeName[], cut: Action): Action {
  let healedMs = Infinity;

  function allowExit(node: NodeName, { exits }: Cluster, control: NodeControl): void {
    exits?.expectExit(node, {
      cause: "cut-off",
      until: () => control.nowMs() > healedMs + lateExitMs,
      allows: hasGivenUp,
      report(end) {
        const deed = end.type === "panic" ? `logged "${end.line}"` : "exited";
        return [{ type: "notice", detail: `${node} ${deed} after it was cut off from Kubernetes` }];
      },
    });
  }

  return {
    ...cut,
    pollMs: podPollMs,
    begin(cluster, control) {
      for (const node of nodes) allowExit(node, cluster, control);
      return cut.begin(cluster, control);
    },
    end(cluster, control) {
      healedMs = control.nowMs();
      return cut.end(cluster, control);
    },
    confirmOff: (baseline, beforeHeal) =>
      confirmAll(cut.confirmOff(baseline, beforeHeal), confirmPodsReady(pods, nodes)),
  };
}

/** Matches the words for a failed lookup, and for a lease that could not be renewed. */
const wordsOfLostService = /\blookup\b|\bresol(?:v|ution)|\bDNS\b|getaddrinfo|leader ?election lost|\brenew/i;

const isAboutLostService = (line: string): boolean =>
  !showsMistake(line) && (isAboutLostConnection(line, []) || wordsOfLostService.test(line));

/** Whether a node has exited by its own decision. A signal, or a panic over anything but a connection, stays a crash. */
function hasGivenUp(end: NodeEnd): boolean {
  // A line that the system has declared as fatal is how it announces that decision.
  if (end.type === "panic") return end.lastWords === undefined && isAboutLostService(end.line);
  if (end.outside !== undefined || end.code === null) return false;

  // A container reports the signal n as the code 128 + n. The code 255 is that of a fatal line in Kubernetes' own logger.
  const isBySignal = end.code > 128 && end.code < 255;
  return (
    !isBySignal &&
    (end.panic === undefined || end.panic.cause === "lost-connection" || isAboutLostService(end.panic.line))
  );
}
