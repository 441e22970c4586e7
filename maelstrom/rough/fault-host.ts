// Lets the executor of overlapping faults work on a cluster of programs, in real and in virtual time. The executor
// decides when each "rough" fault begins and ends: short faults that overlap, and that may be triggered by a message.
// It asks its `FaultHost` for the state of the cluster, and to confirm each fault. Two things are special about
// programs:
//
// - A program names no leader, so the node that sends the most messages stands for it.
// - Most programs keep their state in memory, and cannot survive a kill. Unless the user asks for kills, they become
//   pauses until a node seems to keep its state in a file.
import { unknownReason, arrayOrEmpty, resultOf, type Checker } from "../../checker/index.js";
import {
  diskFaults,
  linkName,
  type DirectedLink,
  type NodeName,
  type ProcessObservation,
} from "../../cluster/index.js";
import {
  definitionOf,
  linksCutBy,
  observationOfLinks,
  observationOfNodes,
  roughOptions,
  seenAtNode,
  seenOnLink,
  targetsOfTrigger,
  type ObservedLink,
} from "../../nemesis/index.js";
import type {
  FaultHost,
  ClusterView,
  ExecutorRun,
  Fault,
  Moment,
  Notice,
  Observation,
  Injection,
  Trigger,
} from "../../nemesis/index.js";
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
const stateUnder = ({ kind }: Fault): State => (kind === "pause" ? "paused" : "exited");
const stateAfterHeal: State = "running";
/** A link can be cut or slow, but never both. Packet loss is independent of these, and may come on top. */
const isLoss = ({ kind }: Pick<Fault, "kind">): boolean => kind === "packet-loss";

/**
 * How long to wait for a node's state. That is longer than `init` may take, so the cluster reports a missing answer
 * first.
 */
const timeoutMs = 60_000;
const maxPollEveryMs = 25;
const neverAborted = new AbortController().signal;

const noKillsWarning =
  "The program writes no file that it seems to read back after a restart, so no node was killed. To kill nodes all the same, use --nemesis rough,kill.";
const killedWarning = (file: string): string =>
  `Minos killed nodes because they seem to keep state in ${file}. If they do not, use --nemesis partition,latency,packet-loss,pause.`;

export class ProgramHost implements FaultHost {
  readonly #injectedKinds = new Set<unknown>();
  #hasSkippedKills = false;
  /** The file of state that has allowed kills which the user did not ask for. */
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
          ...unknownReason("fault-not-begun", message, "vacuous"),
          advice: "raise --time-limit",
        }));

      const warnings = this.#hasSkippedKills ? [noKillsWarning] : [];
      const file = endedByViolation === true && this.#injectedKinds.has("kill") ? this.#stateFile : undefined;
      // In virtual time the node has read the file back, so only a name that suggests no state is worth a warning.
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
      // A trigger names either a type, or a rare message: one of a rank (0 for any) that follows a silence.
      const typeIfMatching = (on: Trigger["on"]): string | null => {
        const matches = typeof on === "string" ? on === type : quietMs >= on.quiet_ms && [0, rank].includes(on.place);
        return matches ? type : null;
      };
      notice("sent", from, to as NodeName, typeIfMatching);
    };
  }

  /** Turns a kill into a pause while the program shows no sign of keeping its state. */
  substituteFor(spec: Fault): Fault {
    return spec.kind === "kill" && "target" in spec && this.#skipsKills() ? { ...spec, kind: "pause" } : spec;
  }

  #skipsKills(): boolean {
    if (this.run.schedule.options[roughOptions.killsNeedFiles] !== true) return false;
    this.#stateFile ??= this.inside.stateFile();
    return this.#stateFile === undefined;
  }

  /**
   * The cluster as a new fault of this kind finds it, given the `open` faults. A fault keeps its node until that is
   * ready again, so no other fault disturbs its `init`.
   */
  view(spec: Pick<Fault, "kind">, open: Iterable<Injection>): ClusterView {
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
      // Links of a dead node may be cut too, to test what it misses after its return.
      processes: definitionOf(spec, this.run.kinds).layer === "links" ? running : states,
      busyLinks,
    };
  }

  takes(trigger: Trigger): boolean {
    return trigger.what === "sent" && diskFaults.every((diskFault) => diskFault !== trigger.do);
  }

  /** Plans the fault of a trigger that has fired on a node. Returns null if the fault is not possible now. */
  injectionOf(trigger: Trigger, node: NodeName, { nowMs, forMs }: Moment, open: Iterable<Injection>): Injection | null {
    const { cluster, kinds, random } = this.run;
    // The receiver of a message may be a service.
    if (!cluster.nodes.includes(node)) return null;
    const kind = trigger.do === "cut" ? "partition" : trigger.do;
    const view = this.view({ kind }, open);
    const timed = { at_ms: Math.floor(nowMs), for_ms: forMs, glitch: true };

    const links = linksCutBy(trigger, node, cluster.nodes)
      .map(linkName)
      .filter((link) => !view.busyLinks.has(link));
    const nodes = targetsOfTrigger(trigger, node, cluster.nodes).filter(
      (target) => view.processes.get(target) === "running",
    );

    const spec: Fault =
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

  #observeLinks(links: readonly DirectedLink[], { kind }: Fault, isOn: boolean): Observation {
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
      return [node, seenAtNode(confirmed, { state, extra: { incarnation, ready } })] as const;
    };

    const giveUpMs = nowMs() + timeoutMs;
    for (let waitMs = 1; ; waitMs = Math.min(2 * waitMs, maxPollEveryMs)) {
      const observation = observationOfNodes(await Promise.all(nodes.map(probe)));
      if (observation.confirmed || this.inside.isOver() || nowMs() >= giveUpMs) return observation;
      await delay(waitMs, neverAborted);
    }
  }

  async problemsAfterHeal(): Promise<readonly string[]> {
    const { cluster, nowMs, delay } = this.run;
    this.#hasSkippedKills =
      this.#skipsKills() && !this.#injectedKinds.has("kill") && !this.#injectedKinds.has("power-cut");

    // A late message must not use up the time that the nodes get to converge.
    if (this.#lateUntilMs > nowMs()) await delay(this.#lateUntilMs - nowMs(), neverAborted);
    const { confirmed, evidence } = await this.#waitForState(cluster.nodes, "running");
    return confirmed ? [] : [`not all nodes are ready: ${JSON.stringify(evidence)}`];
  }
}
