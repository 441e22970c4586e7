// A cluster of Maelstrom programs. Each node reads messages from standard input and writes messages to standard output.
// Minos carries every message itself (router.ts), so faults of the network need no proxy and no privileges.
//
// This class has all that does not depend on the clock: it sets nodes up with `init` and `topology`, creates clients,
// offers the faults, and ends the run at a program's first mistake. `StdioCluster` adds processes and real time, and
// `VirtualCluster` adds simulated nodes and virtual time.
import type { Checker } from "../../../checker/index.js";
import {
  BootInterrupted,
  ClusterError,
  type CapabilityName,
  type Client,
  type ClusterEvent,
  type ClusterOptions,
  type Links,
  type Messages,
  type NodeName,
  type NodeStatus,
  type Packets,
  type Processes,
  type TeardownReport,
  type Cluster,
} from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { programChecker } from "../checkers/checkers.js";
import { ProgramHost, type ProgramsInside } from "../rough/fault-host.js";
import type { ProgramWorkload } from "../workloads/load.js";
import { acknowledged } from "./calls.js";
import type { Caller } from "./callers.js";
import type { Clock } from "./clock.js";
import type { Command } from "./command.js";
import { maxLineBytes, type NodeHooks, type ProgramNode } from "./node.js";
import { shortened, type ProtocolMistake } from "./protocol.js";
import { Router } from "./router.js";
import type { ProgramSettings } from "./settings.js";
import { neighboursIn } from "./topologies.js";
import type { ClusterWithExecutor, Executor, ExecutorRun } from "../../../nemesis/index.js";
import { OverlappingExecutor } from "../../simulation/index.js";

const supportedCapabilities: readonly CapabilityName[] = [
  "kill",
  "terminate",
  "pause",
  "cut-drop",
  "cut-stall",
  "shape-latency",
  "count-lost-bytes",
  "disk-hang",
  "packet-loss",
  "client-death",
];

/** A missing reply is recorded at most this often for each type of request. */
const unansweredEveryNs = 1e9;

/** The program under test, and how to test it. */
export interface Program {
  readonly command: Command;
  readonly workload: ProgramWorkload;
  readonly settings: ProgramSettings;
}

export abstract class ProgramCluster<Node extends ProgramNode, Time extends Clock> implements ClusterWithExecutor {
  abstract readonly processes: Processes;
  readonly nodes: readonly NodeName[];
  protected readonly programs = new Map<NodeName, Node>();
  protected readonly router: Router;
  /** The nodes that run and have answered their setup. */
  readonly #ready = new Set<NodeName>();
  readonly #listeners: ((event: ClusterEvent) => void)[] = [];
  /** By thread: the client that sent a node its first `init`. The thread takes that client over for the load. */
  readonly #initialCallers = new Map<number, Caller>();
  /** For each node whose setup is under way: the client that sends it. */
  readonly #settingUp = new Map<NodeName, Caller>();
  readonly #paused = new Set<NodeName>();
  /**
   * By type of request: when a missing reply was last reported. One report for each type would not be enough, because a
   * fault may explain the first missing replies and not the later ones.
   */
  readonly #unansweredNs = new Map<string | null, number>();
  /**
   * Events that end the run, and that happened before the load began. These are held back because there is no history
   * to record them in yet. Null once the load has begun.
   */
  #heldEvents: ClusterEvent[] | null = [];
  /** Whether the run has ended, so that the nodes' output and exits are ignored. */
  #isOver = false;

  constructor(
    protected readonly options: ClusterOptions,
    protected readonly program: Program,
    protected readonly clock: Time,
  ) {
    this.nodes = options.nodes;
    this.router = new Router({
      nodes: this.nodes,
      inboxes: this.programs,
      settings: program.settings,
      random: createRandom(options.plan?.seed ?? 0, "router"),
      clock,
      isTraced: options.isTraced ?? true,
      reportMistake: (mistake) => this.#reportMistake(mistake),
      onFlood: (detail) => this.end({ type: "error", detail, endsRun: true }),
      show: (line) => this.#emit({ type: "output", line }),
    });
  }

  abstract teardown(): Promise<TeardownReport>;
  protected abstract createNode(hooks: NodeHooks): Node;

  get checker(): Checker {
    return programChecker(this.program.workload.checker.model ?? "", this.program.settings);
  }

  onEvent(listener: (event: ClusterEvent) => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Starts and sets up all nodes. A program's mistake during `init` does not fail the boot. It is kept in
   * `#heldEvents`, and later becomes a violation in the history.
   */
  async boot(signal: AbortSignal) {
    const beganNs = this.clock.nowNs();
    const onAbort = (): void => this.router.hangUp();
    signal.addEventListener("abort", onAbort, { once: true });

    try {
      for (const node of this.nodes) this.programs.set(node, this.createNode(this.#hooksOf(node)));
      for (const program of this.programs.values()) await program.start();
      for (const node of this.nodes) this.router.awaitFirstLine(node);
      if (!signal.aborted) await this.#setUp(this.nodes);
      if (signal.aborted) throw new BootInterrupted();
    } catch (error) {
      await this.teardown();
      throw error;
    } finally {
      signal.removeEventListener("abort", onAbort);
    }

    return { bootMs: (this.clock.nowNs() - beganNs) / 1e6, details: { command: this.program.command.join(" ") } };
  }

  whyUnsupported(name: CapabilityName): string | null {
    return supportedCapabilities.includes(name)
      ? null
      : "Minos can disturb only the messages and the process of a Maelstrom program";
  }

  readonly messages: Messages = {
    clientOf: (node, thread) => this.#clientOf(node, thread),
    loadBegins: (nowNs) => {
      this.router.journal.useClock(nowNs);
      const held = this.#heldEvents ?? [];
      this.#heldEvents = null;
      for (const event of held) this.#emit(event);
    },
    counts: () => ({ ...this.router.counts }),
  };

  #clientOf(node: NodeName, thread: number): Client {
    const caller = this.#initialCallers.get(thread) ?? this.router.newCaller(thread);
    this.#initialCallers.delete(thread);

    return {
      invoke: async (invocation, hooks) => {
        const call = this.program.workload.calls[invocation.function]?.(invocation);
        if (call === undefined) throw new Error(`${this.program.workload.name} has no function ${invocation.function}`);
        if (!this.#ready.has(node) || this.#isOver) return { outcome: "fail", error: "the node is down" };

        const { key, timeoutMs } = invocation;
        return caller.ask({ node, call, timeoutMs, operation: { thread, key, hooks } });
      },
      close: () => caller.hangUp(),
    };
  }

  // A program has no ports, but the interface of a cluster requires addresses.
  clientAddress = () => ({ host: "stdin", port: 0 });
  adminAddress = this.clientAddress;

  status: Cluster["status"] = async (node) => this.statusOf(node);

  protected statusOf(node: NodeName): NodeStatus {
    return { node, ready: this.#ready.has(node), groups: [{ group: 0, members: this.nodes }] };
  }

  /** Starts, stops and pauses nodes. Each subclass builds its `processes` from this, and adds or replaces members. */
  protected readonly signals: Processes = {
    start: async (node) => {
      await this.programOf(node).start();
      this.router.restarting.add(node);
      void this.#setUp([node]);
    },
    kill: async (node) => this.#stop(node, "SIGKILL"),
    terminate: async (node) => this.#stop(node, "SIGTERM"),
    pause: async (node) => {
      await this.programOf(node).pause();
      this.#paused.add(node);
      this.#settingUp.get(node)?.setPaused(true);
      this.router.journal.note({ what: "pause", node, text: "paused" });
    },
    resume: async (node) => {
      this.programOf(node).resume();
      if (!this.#paused.delete(node)) return;
      this.#settingUp.get(node)?.setPaused(false);
      this.router.journal.note({ what: "resume", node, text: "resumed" });
    },
    observe: (node) => this.programOf(node).observe(),
  };

  readonly links: Links = {
    cut: async (links, mode) => this.router.network.cut(links, mode),
    shape: async (links, shape) => this.router.network.shape(links, shape),
    heal: async (links) => this.router.network.heal(links),
    observe: async () => this.router.network.observeLinks(),
    attempt: async () => "accepted",
  };

  readonly packets: Packets = {
    drop: async (links, percent) => this.router.network.dropPackets(links, percent),
    observe: async () => this.router.network.observePackets(),
  };

  overlappingExecutor(run: ExecutorRun): Executor {
    const inside: ProgramsInside = {
      traffic: this.router.traffic,
      faultsOn: (link) => this.router.network.faultsOn(link),
      stateFile: () => [...this.programs.values()].map((program) => program.stateFile()).find(Boolean),
      isOver: () => this.#isOver,
    };
    return new OverlappingExecutor(new ProgramHost(inside, run), run);
  }

  async healEverything(): Promise<void> {
    this.router.network.heal();
    for (const [node, program] of this.programs) {
      if (program.isRunning) await this.processes.resume(node);
      else await this.processes.start(node);
    }
  }

  /** Ends all requests. What the nodes do from now on does not count. */
  protected close(): void {
    this.#isOver = true;
    this.router.hangUp();
  }

  /**
   * Sends `init` to the nodes, and for a broadcast also `topology`. As in Maelstrom, all nodes must answer one request
   * before any gets the next. The nodes are ready only if all answers arrive.
   */
  async #setUp(nodes: readonly NodeName[]): Promise<void> {
    const { workload, settings } = this.program;
    const init = (node: NodeName) => ({ type: "init", node_id: node, node_ids: this.nodes });
    const topology = () => ({ type: "topology", topology: neighboursIn(settings.topology, this.nodes) });

    const callers = nodes.map((node) => {
      const thread = this.nodes.indexOf(node);
      const caller = this.router.newCaller(thread);
      if (this.#heldEvents !== null) this.#initialCallers.set(thread, caller);
      this.#settingUp.set(node, caller);
      return { node, caller };
    });

    // Many nodes share few processors while they start, so each node beyond five adds a second.
    const timeoutMs = this.options.system.timing.bootTimeoutMs + 1_000 * Math.max(0, this.nodes.length - 5);
    const requests = workload.needsTopology ? [init, topology] : [init];
    for (const requestFor of requests) {
      if (this.#isOver) return;
      const answers = await Promise.all(
        callers.map(({ node, caller }) => {
          const answer = caller.ask({ node, call: acknowledged(requestFor(node)), timeoutMs, operation: null });
          if (this.#paused.has(node)) caller.setPaused(true);
          return answer;
        }),
      );
      // `#stop` removes the caller of a node that is killed during its setup.
      const wasStopped = callers.some(({ node, caller }) => this.#settingUp.get(node) !== caller);
      if (wasStopped || answers.some(({ outcome }) => outcome !== "ok")) return;
    }

    for (const node of nodes) {
      this.#settingUp.delete(node);
      this.#ready.add(node);
      this.router.restarting.delete(node);
    }
  }

  #stop(node: NodeName, signal: "SIGKILL" | "SIGTERM"): void {
    // A node that is stopped during its setup need not answer, so its open request ends without a report.
    this.#settingUp.get(node)?.hangUp();
    this.#settingUp.delete(node);
    this.#paused.delete(node);
    this.#ready.delete(node);
    this.programOf(node).end(signal);
  }

  #hooksOf(node: NodeName): NodeHooks {
    const { settings } = this.program;
    const onError = (text: string): void => {
      for (const line of text.trimEnd().split("\n")) {
        this.router.journal.noteLogLine(node, line);
        if (settings["log-stderr"]) this.#emit({ type: "output", line: `${node} ${line}` });
      }
    };

    return {
      node,
      emit: (event) => this.#onProgramEvent(event),
      onLine: (line) => {
        if (!this.#isOver) this.router.route(node, line);
      },
      onEndlessLine: (begun) => {
        const message = `${node} wrote more than ${maxLineBytes / 2 ** 20} MiB without a line break: ${shortened(begun)} Expected: one message on each line.`;
        this.#reportMistake({ node, mistake: "not-json", message, thread: null, request: null });
      },
      onError: settings["log-stderr"] || this.router.journal.isKept ? onError : () => undefined,
    };
  }

  #onProgramEvent(event: ClusterEvent): void {
    const { journal } = this.router;
    if (event.type === "started" && this.#heldEvents === null)
      journal.note({ what: "start", node: event.node, text: "started" });

    if (event.type !== "exited") return this.#emit(event);
    if (this.#isOver) return;

    this.#ready.delete(event.node);
    journal.note({ what: "crash", node: event.node, text: event.signal ?? `exit code ${event.code}` });
    if (event.expected) this.#emit(event);
    else this.end({ ...event, endsRun: true });
  }

  /** Ends the run at any mistake but a missing reply, which is only recorded, at most once a second for each type. */
  #reportMistake(mistake: ProtocolMistake): void {
    const event = { type: "protocol-error", ...mistake } as const;
    if (mistake.mistake !== "no-reply") {
      const { node, message: text } = mistake;
      if (!this.#isOver) this.router.journal.note({ what: "violation", node, invariant: "protocol", text });
      return this.end({ ...event, endsRun: true });
    }

    if (this.clock.nowNs() - (this.#unansweredNs.get(mistake.request) ?? -Infinity) < unansweredEveryNs) return;
    this.#unansweredNs.set(mistake.request, this.clock.nowNs());

    this.#emit(event);
  }

  /** Reports the first event that ends the run. Later ones would only be its consequences. */
  protected end(event: ClusterEvent): void {
    if (this.#isOver) return;
    this.#isOver = true;
    if (this.#heldEvents === null) this.#emit(event);
    else this.#heldEvents.push(event);
    this.close();
  }

  #emit(event: ClusterEvent): void {
    for (const listener of this.#listeners) listener(event);
  }

  protected programOf(node: NodeName): Node {
    const program = this.programs.get(node);
    if (program === undefined) throw new ClusterError(`the cluster has no running node ${node}`);
    return program;
  }
}
