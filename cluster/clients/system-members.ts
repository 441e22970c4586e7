// Implements `Cluster.members` for every backend. It adds and removes nodes through the system's `membership`
// (cluster/membership.ts), and tracks the standing of each node: member, leaving, removed or joining. The standing
// decides how a node is launched, and whether its exit is a crash.
import type { ClientInvocation, ClientReply } from "../client.js";
import { connectTo } from "../clients.js";
import { requireBooted, type Cluster } from "../cluster.js";
import type { NodeEnd } from "../crashes.js";
import { panicAsNotice, type ExpectedExits } from "../expected-exits.js";
import { invokeClient } from "./invoke-client.js";
import { unlessAborted, withLimit } from "../../common/index.js";
import type { ChangeSite, Joined, MemberChange, MemberSite, RemovedNode } from "../membership.js";
import type { NodeName } from "../names.js";
import type { Members, Standing } from "../parts.js";
import type { NodeContext } from "../launch.js";
import type { System } from "../system.js";

type ControlledCluster = Pick<Cluster, "nodes" | "clients" | "clientAddress" | "adminAddress" | "processes" | "exits">;

/** The calls that differ between real nodes and a simulation. */
export interface MemberCalls {
  /** Runs one operation at a node, with a new client. */
  readonly invoke: (node: NodeName, invocation: ClientInvocation) => Promise<ClientReply>;
  /** Runs `work` with a time limit, by the cluster's clock. */
  readonly limited: <T>(limitMs: number, work: (signal: AbortSignal) => Promise<T>) => Promise<T>;
  /**
   * Where expected exits are registered. Absent in a simulation, where a node ends by itself only by throwing an error.
   */
  readonly exits?: ExpectedExits | undefined;
}

/** How long a node may take to list the members of its group. */
const listLimitMs = 1_000;
/** A death by one of these signals is a crash, even while the node leaves or joins its group. */
const crashSignals = new Set<string | null>(["SIGSEGV", "SIGBUS", "SIGILL", "SIGFPE"]);

const realCalls = (system: System, cluster: ControlledCluster): MemberCalls => ({
  exits: cluster.exits,
  async invoke(node, invocation) {
    const connecting = connectTo(cluster, system, node);
    const reply = await invokeClient(() => connecting, invocation, { called() {}, returned() {} });
    // An error of `connecting` is ignored here, because the reply already reports it.
    connecting.then((client) => client.close()).catch(() => undefined);
    return reply;
  },
  limited: (limitMs, work) =>
    withLimit(new AbortController().signal, limitMs, (signal) => unlessAborted(signal, work(signal))),
});

export class SystemMembers implements Members {
  readonly #standings = new Map<NodeName, Standing>();
  readonly #joined = new Map<NodeName, Joined>();
  /**
   * Settles when the last requested start of a joining node has ended. Starting a container may take longer than the
   * time limit of a change. The next attempt of that change then waits for this, instead of starting the node twice.
   */
  #starts = Promise.resolve();

  constructor(
    private readonly system: System,
    private readonly cluster: ControlledCluster,
    /** What `launch` got for the last start of each node. */
    private readonly contexts: ReadonlyMap<NodeName, NodeContext>,
    private readonly calls = realCalls(system, cluster),
  ) {}

  get removedNode(): RemovedNode {
    return this.#membership.removedNode;
  }

  get #membership() {
    return requireBooted(this.system.membership, "members that can change");
  }

  change(change: MemberChange, through: NodeName, timeoutMs: number): Promise<void> {
    const { processes } = this.cluster;
    const invoke: ChangeSite["invoke"] = async (request) => {
      const { outcome, error } = await this.calls.invoke(through, { ...request, timeoutMs });
      if (outcome !== "ok") throw new Error(`${outcome}: ${error ?? "no reason given"}`);
    };

    return this.calls.limited(timeoutMs, async (signal) => {
      const isUp = async (): Promise<boolean> => {
        const { state } = await processes.observe(change.node);
        signal.throwIfAborted();
        return state === "running" || state === "paused";
      };
      const startIfDown = async (): Promise<void> => {
        if (this.#standingOf(change.node) === "joining" && !(await isUp())) await processes.start(change.node);
      };
      const start = (): Promise<void> => {
        this.#starts = this.#starts.then(startIfDown, startIfDown);
        return this.#starts;
      };
      const stop = async (): Promise<void> => {
        if (this.#standingOf(change.node) === "leaving" && (await isUp())) await processes.kill(change.node);
      };

      await this.#membership.change(change, { ...this.#siteOf(through, signal), invoke, start, stop });
      await start();
    });
  }

  list(node: NodeName): Promise<readonly NodeName[] | undefined> {
    return this.calls.limited(listLimitMs, async (signal) => this.#membership.list?.(this.#siteOf(node, signal)));
  }

  mark(node: NodeName, standing: Standing): void {
    this.#standings.set(node, standing);
    this.calls.exits?.expectExit(node, {
      cause: "membership",
      until: () => this.#standingOf(node) === "member",
      // A removed node may end in any way. The rule expires when the node is a member again.
      allows: (end) => standing === "removed" || this.#isOrderly(end),
      report: panicAsNotice("outside of its group"),
    });

    if (standing !== "joining") return;
    const members = this.cluster.nodes.filter((candidate) => this.#standingOf(candidate) !== "removed");
    this.#joined.set(node, { times: this.joinedOf(node).times + 1, members });
  }

  /** How the node has last joined its group. A founding member has joined 0 times. */
  joinedOf(node: NodeName): Joined {
    return this.#joined.get(node) ?? { times: 0, members: this.cluster.nodes };
  }

  /** Whether an exit or a logged panic is allowed for a node that leaves or joins. It may exit, but must not crash. */
  #isOrderly(end: NodeEnd): boolean {
    const { mayEndWith } = this.#membership;
    // A process inside the node that has logged no panic is judged by its status, like the node itself.
    const hasPanicked = end.type === "panic" && (end.process === undefined || end.cause !== undefined);
    if (hasPanicked) return mayEndWith?.test(end.line) === true;
    const signal = end.type === "panic" ? (end.process?.signal ?? null) : end.signal;

    // `mayEndWith` matches the log lines with which such a node may give up, and a program may call abort() after such
    // a line. So if the system declares the pattern, SIGABRT is allowed. That hides no other panic, because a panic in
    // the log is judged separately, by the test above.
    if (signal === "SIGABRT") return mayEndWith !== undefined;
    return !crashSignals.has(signal);
  }

  #standingOf(node: NodeName): Standing {
    return this.#standings.get(node) ?? "member";
  }

  #siteOf(node: NodeName, signal: AbortSignal): MemberSite {
    const { cluster, contexts } = this;
    return {
      node,
      nodes: cluster.nodes,
      clientOf: (member) => cluster.clientAddress(member),
      adminOf: (member) => cluster.adminAddress(member),
      contextOf: (member) => requireBooted(contexts.get(member), "ports"),
      signal,
    };
  }
}
