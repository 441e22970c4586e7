// Connects "rough" faults to a cluster of programs, in real and in virtual time. Rough faults are short, overlap, and
// may be fired by a "trigger": a rule that waits for a node to send a certain message. An executor in nemesis/ decides
// when each fault begins and ends. It asks its `FaultHost`, which this file implements, for the state of the cluster,
// and to confirm each fault. Two things are special about programs:
//
// - A program does not say which node leads, so the node that sends the most messages is taken for the leader.
// - Most programs keep their state in memory, and cannot survive a kill. So unless the user asks for kills, each kill
//   is turned into a pause, until some node seems to keep its state in a file.
import { unknownReason, arrayOrEmpty, resultOf, type Checker } from "../../../checker/index.js";
import {
  diskFaults,
  linkName,
  type DirectedLink,
  type NodeName,
  type ProcessObservation,
} from "../../../cluster/index.js";
import {
  definitionOf,
  linksCutBy,
  observationOfLinks,
  observationOfNodes,
  seenAtNode,
  seenOnLink,
  targetsOfTrigger,
  type ObservedLink,
} from "../../../nemesis/index.js";
import { roughOptions } from "./rounds.js";
import type { FaultHost, Moment, Injection } from "../../simulation/index.js";
import type { ClusterView, ExecutorRun, ListedFault, Notice, Observation, Trigger } from "../../../nemesis/index.js";
import { isNamedAsState } from "./state-names.js";
import type { Traffic } from "./traffic.js";

/** What the host needs to know of the inside of the cluster. */
export interface ProgramsInside {
  readonly traffic: Traffic;
  /** The kinds of the faults that the network has on a link now. */
  faultsOn(link: DirectedLink): readonly string[];
  /** The name of a file in which some node seems to keep its state, if there is one. */
  stateFile(): string | undefined;
  /** Whether the run has ended early, so that no node will get ready. */
  isOver(): boolean;
}

type State = ProcessObservation["state"];
/** The state of a process while this fault is in force. */
const stateUnder = ({ kind }: ListedFault): State => (kind === "pause" ? "paused" : "exited");
const stateAfterHeal: State = "running";
/**
 * A link can be cut or slow, but never both, while packet loss may come on top of either. So two faults compete for a
 * link only if both are packet loss, or neither is.
 */
const isLoss = ({ kind }: Pick<ListedFault, "kind">): boolean => kind === "packet-loss";

/**
 * How long to wait for a node to reach a state. This is longer than `init` may take, so that for a node which does not
 * answer `init`, the cluster's more helpful report comes first.
 */
const timeoutMs = 60_000;
/** While it waits, the host looks at the nodes at growing intervals, up to this one. */
const maxPollEveryMs = 25;
const neverAborted = new AbortController().signal;

const noKillsWarning =
  "The program writes no file that it seems to read back after a restart, so no node was killed. To kill nodes all the same, use --nemesis rough,kill.";
const killedWarning = (file: string): string =>
  `Minos killed nodes because they seem to keep state in ${file}. If they do not, use --nemesis partition,latency,packet-loss,pause.`;

export class ProgramHost implements FaultHost {
  readonly #injectedKinds = new Set<unknown>();
  #hasSkippedKills = false;
  /** The file in which a node seems to keep its state, once one is found. From then on, kills stay kills. */
  #stateFile: string | undefined;
  /** When the last message that a fault has delayed must have arrived. */
  #lateUntilMs = -Infinity;

  constructor(
    private readonly inside: ProgramsInside,
    private readonly run: ExecutorRun,
  ) {}

  /** Requires that each kind of fault that the user named was injected, and warns about the decision on kills. */
  readonly checker: Checker = {
    name: "rough-faults",
    check: ({ endedByViolation }) => {
      const required =
        endedByViolation === true ? [] : arrayOrEmpty(this.run.schedule.options[roughOptions.requiredKinds]);
      const unknownReasons = required
        .filter((kind) => !this.#injectedKinds.has(kind))
        .map((kind) => `--nemesis asks for ${JSON.stringify(kind)}, but no such fault was injected`)
        .map((message) => ({
          ...unknownReason("fault-unconfirmed", message, "vacuous"),
          advice: "raise --time-limit",
        }));

      const warnings = this.#hasSkippedKills ? [noKillsWarning] : [];
      const file = endedByViolation === true && this.#injectedKinds.has("kill") ? this.#stateFile : undefined;
      // A violation after a kill that the user did not ask for may only mean that the file holds no state, so the
      // verdict warns of that. In real time it always does. In virtual time (with a `runtime`), a test restart has
      // shown that the node reads the file back, so the warning is only given if the file's name does not suggest
      // state.
      if (file !== undefined && (this.run.cluster.runtime === undefined || !isNamedAsState(file)))
        warnings.push(killedWarning(file));
      return { ...resultOf("rough-faults", [], undefined, unknownReasons), warnings };
    },
  };

  nowNs(): number {
    return Math.round(this.run.nowMs() * 1e6);
  }

  /** Tells `notice` of each message that a node sends, so that a trigger can fire on it. Null stops that. */
  listen(notice: Notice | null): void {
    if (notice === null) {
      this.inside.traffic.listener = null;
      return;
    }

    this.inside.traffic.listener = ({ from, to, type, rank, quietMs }) => {
      // A trigger waits either for a type of message, or for a rare message: one whose type the node has not sent for
      // `quiet_ms`. Types are numbered by their first use, and that number is their `rank` (traffic.ts). A trigger for
      // a rare message takes only the type whose rank is `place`, or any type if `place` is 0.
      const typeIfMatching = (on: Trigger["on"]): string | null => {
        if (typeof on === "string") return on === type ? type : null;

        const hasRank = on.place === 0 || on.place === rank;
        return hasRank && quietMs >= on.quiet_ms ? type : null;
      };
      notice("sent", from, to as NodeName, typeIfMatching);
    };
  }

  /** Turns a kill into a pause while the program shows no sign of keeping its state. */
  substituteFor(spec: ListedFault): ListedFault {
    return spec.kind === "kill" && "target" in spec && this.#skipsKills() ? { ...spec, kind: "pause" } : spec;
  }

  #skipsKills(): boolean {
    if (this.run.schedule.options[roughOptions.killsNeedFiles] !== true) return false;
    this.#stateFile ??= this.inside.stateFile();
    return this.#stateFile === undefined;
  }

  /**
   * Returns the cluster as a new fault of this kind finds it, given the `open` faults that have not ended yet. A kill
   * stays open until its node has answered `init` again, so no other fault of processes disturbs that setup.
   */
  view(spec: Pick<ListedFault, "kind">, open: Iterable<Injection>): ClusterView {
    const { nodes } = this.run.cluster;
    const running = new Map<NodeName, State>(nodes.map((node) => [node, "running"]));
    const states = new Map(running);
    const busyLinks = new Set<string>();
    for (const { spec: openSpec, action, targets } of open) {
      if ("nodes" in action) for (const node of action.nodes) states.set(node, stateUnder(openSpec));
      else if (isLoss(openSpec) === isLoss(spec)) for (const link of targets) busyLinks.add(link);
    }

    const busiest = this.inside.traffic.busiestOf(nodes.filter((node) => states.get(node) === "running"));
    return {
      nodes,
      groups: [{ group: 0, members: nodes }],
      leaders: new Map([[0, busiest]]),
      // For a fault of links, all nodes count as running. It may then cut off a dead node too, which tests how the node
      // copes when it returns.
      processes: definitionOf(spec, this.run.kinds).layer === "links" ? running : states,
      busyLinks,
    };
  }

  /** Whether this host can carry out a trigger: one that waits for a sent message, and causes no fault of a disk. */
  takes(trigger: Trigger): boolean {
    return trigger.what === "sent" && diskFaults.every((diskFault) => diskFault !== trigger.do);
  }

  /** Plans the fault of a trigger that has fired on a node. Returns null if the fault is not possible now. */
  injectionOf(trigger: Trigger, node: NodeName, { nowMs, forMs }: Moment, open: Iterable<Injection>): Injection | null {
    const { cluster, kinds, random } = this.run;
    // A trigger may aim at the receiver of a message. If that is a service, no fault can hit it.
    if (!cluster.nodes.includes(node)) return null;
    const kind = trigger.do === "cut" ? "partition" : trigger.do;
    const view = this.view({ kind }, open);
    // `glitch` marks the fault as short on purpose. Other faults must last at least three operation time-outs.
    const timed = { at_ms: Math.floor(nowMs), for_ms: forMs, glitch: true };

    const links = linksCutBy(trigger, node, cluster.nodes)
      .map(linkName)
      .filter((link) => !view.busyLinks.has(link));
    const nodes = targetsOfTrigger(trigger, node, cluster.nodes).filter(
      (target) => view.processes.get(target) === "running",
    );

    const spec: ListedFault =
      kind === "partition"
        ? { ...timed, kind, shape: "custom", mode: trigger.mode, links }
        : this.substituteFor({ ...timed, kind, target: { by: "name", nodes } });
    const planned = definitionOf(spec, kinds).plan(spec, view, random.fork("trigger"));
    return planned.type === "planned" ? { ...planned, spec } : null;
  }

  /** Confirms that a fault has begun or ended. */
  async observe({ spec, action }: Injection, step: "begin" | "end"): Promise<Observation> {
    const isOn = step === "begin";
    const observation =
      "links" in action
        ? this.#observeLinks(action.links, spec, isOn)
        : await this.#waitForState(action.nodes, isOn ? stateUnder(spec) : stateAfterHeal);

    if (isOn && observation.confirmed) this.#injectedKinds.add(spec.kind);
    if (isOn && spec.kind === "pause" && "nodes" in action) {
      for (const node of action.nodes) this.inside.traffic.discountPause(node, spec.for_ms * 1e6);
    }
    if ("jitter_ms" in spec)
      this.#lateUntilMs = Math.max(this.#lateUntilMs, this.run.nowMs() + spec.latency_ms + spec.jitter_ms);
    return observation;
  }

  #observeLinks(links: readonly DirectedLink[], { kind }: ListedFault, isOn: boolean): Observation {
    const seeLink = (link: DirectedLink): ObservedLink => {
      const kinds = this.inside.faultsOn(link);
      return seenOnLink(kinds.includes(kind) === isOn, { extra: { state: kinds.join(", ") || "whole" } });
    };
    return observationOfLinks(links.map((link) => [linkName(link), seeLink(link)]));
  }

  /** Waits until the nodes are in this state. A running node must also have answered its setup. */
  async #waitForState(nodes: readonly NodeName[], wanted: State): Promise<Observation> {
    const { cluster, nowMs, delay } = this.run;
    const probe = async (node: NodeName) => {
      const { state, incarnation } = await cluster.processes.observe(node);
      const { ready } = await cluster.status(node, neverAborted);
      const confirmed = state === wanted && (ready || wanted !== "running");
      const obstacle = !confirmed && state === wanted ? { not_ready: "it has not answered its setup" } : {};
      return [node, seenAtNode(confirmed, { state, ...obstacle, extra: { incarnation, ready } })] as const;
    };

    const giveUpMs = nowMs() + timeoutMs;
    for (let waitMs = 1; ; waitMs = Math.min(2 * waitMs, maxPollEveryMs)) {
      const observation = observationOfNodes(await Promise.all(nodes.map(probe)));
      if (observation.confirmed || this.inside.isOver() || nowMs() >= giveUpMs) return observation;
      await delay(waitMs, neverAborted);
    }
  }

  /** Waits until all nodes run again after the last fault. Returns a message if some do not, and else an empty list. */
  async problemsAfterHeal(): Promise<readonly string[]> {
    const { cluster, nowMs, delay } = this.run;
    this.#hasSkippedKills =
      this.#skipsKills() && !this.#injectedKinds.has("kill") && !this.#injectedKinds.has("power-cut");

    // A message that a fault has delayed may still be under way. Wait for it, so that its delay does not use up the
    // time that the nodes get to converge.
    if (this.#lateUntilMs > nowMs()) await delay(this.#lateUntilMs - nowMs(), neverAborted);
    const { confirmed, evidence } = await this.#waitForState(cluster.nodes, "running");
    return confirmed ? [] : [`not all nodes are ready: ${JSON.stringify(evidence)}`];
  }
}
