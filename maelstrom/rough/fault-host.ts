// A cluster of programs as the host of overlapping faults, on either clock. A program names no leader, so the
// node that sends most stands for it.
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

export interface ProgramsInside {
  readonly traffic: Traffic;
  /** The kinds of the faults that the network has on a link now. */
  faultsOn(link: DirectedLink): readonly string[];
  stateFile(): string | undefined;
  /** The run has ended early, so no node will get ready. */
  isOver(): boolean;
}

type State = ProcessObservation["state"];
const stateUnder = ({ kind }: Fault): State => (kind === "pause" ? "paused" : "exited");
/** A link is cut or slow, never both. It may lose messages beside that. */
const isLoss = ({ kind }: Pick<Fault, "kind">): boolean => kind === "packet-loss";

/** Longer than a node may take for `init`, so that the cluster reports a missing answer first. */
const timeoutMs = 60_000;
const maxPollEveryMs = 25;
const never = new AbortController().signal;

const noKillsWarning =
  "The program writes no file that it seems to read back after a restart, so no node was killed. To kill nodes all the same, use --nemesis rough,kill.";
const killedWarning = (file: string): string =>
  `Minos killed nodes because they seem to keep state in ${file}. If they do not, use --nemesis partition,latency,packet-loss,pause.`;

export class ProgramHost implements FaultHost {
  readonly #injectedKinds = new Set<unknown>();
  #hasSkippedKills = false;
  /** The file that has allowed unasked kills. */
  #stateFile: string | undefined;
  /** When the last message that a fault has delayed must have arrived. */
  #lateUntilMs = -Infinity;

  constructor(
    private readonly inside: ProgramsInside,
    private readonly run: ExecutorRun,
  ) {}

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

  listen(notice: Notice | null): void {
    this.inside.traffic.listener =
      notice &&
      (({ from, to, type, place, quietMs }) => {
        const nameIf = (on: Trigger["on"]): string | null => {
          const fits = typeof on === "string" ? on === type : quietMs >= on.quiet_ms && [0, place].includes(on.place);
          return fits ? type : null;
        };
        notice("sent", from, to as NodeName, nameIf);
      });
  }

  substituteFor(spec: Fault): Fault {
    return spec.kind === "kill" && "target" in spec && this.#skipsKills() ? { ...spec, kind: "pause" } : spec;
  }

  #skipsKills(): boolean {
    if (this.run.schedule.options[roughOptions.killsNeedFiles] !== true) return false;
    this.#stateFile ??= this.inside.stateFile();
    return this.#stateFile === undefined;
  }

  /** A fault holds its node until that is ready again, so no other one disturbs its `init`. */
  view(spec: Pick<Fault, "kind">, open: Iterable<Injection>): ClusterView {
    const { nodes } = this.run.cluster;
    const running = new Map<NodeName, State>(nodes.map((node) => [node, "running"]));
    const states = new Map(running);
    const busyLinks = new Set<string>();
    for (const { spec: other, action, targets } of open) {
      if ("nodes" in action) for (const node of action.nodes) states.set(node, stateUnder(other));
      else if (isLoss(other) === isLoss(spec)) for (const link of targets) busyLinks.add(link);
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
    return trigger.what === "sent" && diskFaults.every((how) => how !== trigger.do);
  }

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
    const nodes = targetsOfTrigger(trigger, node, cluster.nodes).filter((one) => view.processes.get(one) === "running");
    const spec: Fault =
      kind === "partition"
        ? { ...timed, kind, shape: "custom", mode: trigger.mode, links }
        : this.substituteFor({ ...timed, kind, target: { by: "name", nodes } });
    const planned = definitionOf(spec, kinds).plan(spec, view, random.fork("trigger"));
    return planned.type === "planned" ? { ...planned, spec } : null;
  }

  async observe({ spec, action }: Injection, step: "begin" | "end"): Promise<Observation> {
    const isOn = step === "begin";
    const observation =
      "links" in action
        ? this.#seeLinks(action.links, spec, isOn)
        : await this.#until(action.nodes, isOn ? stateUnder(spec) : "running");
    if (isOn && observation.confirmed) this.#injectedKinds.add(spec.kind);
    if (isOn && spec.kind === "pause" && "nodes" in action)
      for (const node of action.nodes) this.inside.traffic.skip(node, spec.for_ms * 1e6);
    if ("jitter_ms" in spec)
      this.#lateUntilMs = Math.max(this.#lateUntilMs, this.run.nowMs() + spec.latency_ms + spec.jitter_ms);
    return observation;
  }

  #seeLinks(links: readonly DirectedLink[], { kind }: Fault, isOn: boolean): Observation {
    const seeLink = (link: DirectedLink): ObservedLink => {
      const kinds = this.inside.faultsOn(link);
      return seenOnLink(kinds.includes(kind) === isOn, { extra: { state: kinds.join(", ") || "whole" } });
    };
    return observationOfLinks(links.map((link) => [linkName(link), seeLink(link)]));
  }

  /** Waits until the nodes are in this state. A running one must also be ready. */
  async #until(nodes: readonly NodeName[], wanted: State): Promise<Observation> {
    const { cluster, nowMs, delay } = this.run;
    const probe = async (node: NodeName) => {
      const { state, incarnation } = await cluster.processes.observe(node);
      const { ready } = await cluster.status(node, never);
      const confirmed = state === wanted && (ready || wanted !== "running");
      return [node, seenAtNode(confirmed, { state, extra: { incarnation, ready } })] as const;
    };
    const giveUpMs = nowMs() + timeoutMs;
    for (let waitMs = 1; ; waitMs = Math.min(2 * waitMs, maxPollEveryMs)) {
      const observation = observationOfNodes(await Promise.all(nodes.map(probe)));
      if (observation.confirmed || this.inside.isOver() || nowMs() >= giveUpMs) return observation;
      await delay(waitMs, never);
    }
  }

  async problemsAfterHeal(): Promise<readonly string[]> {
    const { cluster, nowMs, delay } = this.run;
    this.#hasSkippedKills =
      this.#skipsKills() && !this.#injectedKinds.has("kill") && !this.#injectedKinds.has("power-cut");
    // A late message must not use up the time that the nodes get to converge.
    if (this.#lateUntilMs > nowMs()) await delay(this.#lateUntilMs - nowMs(), never);
    const { confirmed, evidence } = await this.#until(cluster.nodes, "running");
    return confirmed ? [] : [`not all nodes are ready: ${JSON.stringify(evidence)}`];
  }
}
