// Faults that hit the clients and not the nodes. A client can die in the middle of an operation, repeat its requests,
// or have its connection broken. The nemesis turns such a "trouble" on and off for the clients of some nodes. The run
// loop asks this class what to do with each operation, and reports what came of it. The counts then confirm the fault.
// Nothing here uses sockets or timers.
import { type ClientReply, type ClientRequest, type NodeName, type RequestRepeat } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { fieldOf, type Mutable } from "../../history/index.js";
import {
  cannotUseRelays,
  type ClientControl,
  type ClientCounts,
  type ClientTrouble,
  type LoadControl,
} from "../../nemesis/index.js";
import { onlyReads } from "../../workloads/index.js";
import { Breaker, type BreakerMemory } from "./connection-breaker.js";
import { RetryBreaks } from "./retry-breaks.js";
import { type BackgroundContext, type BackgroundRequests } from "./background-requests.js";

/** In a simulation, a client dies this long after its request. The time is short so that few answers come first. */
export const deathAfterNs = 1e6;

/**
 * If clients die at drawn moments, only this share of the writes is hit after the first death. Each client dies only
 * once, so all would otherwise be gone before the faults that this one accompanies have begun.
 */
const shareOfWritesHit = 0.1;

/** The state of the clients of one server. `ClientCounts` explains the counts. */
interface NodeClients extends Mutable<Omit<ClientCounts, "unanswered">> {
  /** The fault that these clients have now. */
  trouble: ClientTrouble | null;
  /** Carries out `trouble` if that is a fault that breaks connections. */
  breaker: Breaker | null;
  /** The threads whose client has died since the trouble began. None dies twice. */
  readonly died: Set<number>;
  /** The threads whose client has died, and which have had no answer since. */
  readonly unanswered: Set<number>;
  /** The threads whose client has died, and which have made no call since. */
  readonly idle: Set<number>;
  /** Whether any new client has had an answer since the latest trouble began. */
  hasNewAnswer: boolean;
  /** How many writes of these clients were acknowledged. */
  writes: number;
}

/**
 * The number of new clients for whose first answer the end of a death of clients still waits. A light load may not use a
 * thread again for a long time, so an idle thread counts only until some other new client has had an answer.
 */
const countUnanswered = ({ unanswered, idle, hasNewAnswer }: NodeClients): number =>
  [...unanswered].filter((thread) => !hasNewAnswer || !idle.has(thread)).length;

const newClients = (): NodeClients => ({
  trouble: null,
  breaker: null,
  died: new Set(),
  unanswered: new Set(),
  idle: new Set(),
  hasNewAnswer: false,
  called: 0,
  readsCalled: 0,
  writes: 0,
  broken: 0,
  relayed: 0,
  bypassed: 0,
  relayProblem: null,
  lost: 0,
  paused: 0,
  resumed: 0,
  copies: 0,
  answeredAgain: 0,
});

export class ClientFaults implements ClientControl {
  readonly #nodes = new Map<NodeName, NodeClients>();
  /** The node of each thread's open operation. */
  readonly #underWay = new Map<number, NodeName>();
  /** Threads whose client dies and has not reported its operation's outcome yet. */
  readonly #dying = new Map<number, NodeName>();
  /**
   * What the breakers learn about the clients (connection-breaker.ts). Its random numbers have a fixed seed, and not
   * the run's: only real runs have connections, and no seed could repeat a real run exactly anyway.
   */
  readonly #memory: BreakerMemory = {
    random: createRandom(0, "connections"),
    lengths: new Map(),
    redials: new Set(),
    retries: new RetryBreaks(),
  };
  /** Whether any fault of connections has begun in this run. Until then, no breaker needs to hear of writes. */
  #hasBreakers = false;
  /** Null unless the clients send their requests in the background. */
  readonly background: BackgroundRequests | null;

  /**
   * `kill` is called when a thread's client shall die. That callback must call the method `dies` a moment later, or
   * after `afterMs` if the same operation is still open, and close the client if `dies` returns true. `serversOf` maps
   * the target of a fault to the servers whose clients the fault hits.
   */
  constructor(
    readonly load: LoadControl,
    private readonly kill: (thread: number, afterMs?: number) => void,
    private readonly serversOf: (node: NodeName) => readonly NodeName[] = (node) => [node],
    backgroundOf?: (context: Pick<BackgroundContext, "random" | "countsOf">) => BackgroundRequests | null,
  ) {
    const countsOf = (node: NodeName): NodeClients => this.#clients(node);
    this.background = backgroundOf?.({ random: this.#memory.random, countsOf }) ?? null;
  }

  /** Gives the clients of these nodes a fault, or with null ends it. */
  trouble(nodes: readonly NodeName[], trouble: ClientTrouble | null): void {
    const servers = [...new Set(nodes.flatMap((target) => this.serversOf(target)))];
    if (trouble === null) this.background?.heal();
    else if (this.background !== null && (trouble.how === "break" || trouble.how === "pause"))
      return this.background.disturb(servers, trouble);

    this.#hasBreakers ||= trouble?.how === "break";
    for (const node of servers) {
      const clients = this.#clients(node);
      clients.trouble = trouble;
      clients.died.clear();
      if (trouble !== null) clients.hasNewAnswer = false;
      clients.breaker?.end();
      clients.breaker = trouble?.how === "break" ? new Breaker(trouble.fault, this.#memory, clients) : null;

      if (trouble?.how !== "die" || trouble.withinMs !== undefined) continue;
      for (const [thread, nodeOfOperation] of this.#underWay) if (nodeOfOperation === node) this.kill(thread);
    }
  }

  counts(node: NodeName): ClientCounts {
    const clientsOfServers = this.serversOf(node).map((server) => this.#clients(server));
    const sum = (countOf: (clients: NodeClients) => number): number =>
      clientsOfServers.reduce((total, clients) => total + countOf(clients), 0);

    return {
      called: sum(({ called }) => called),
      readsCalled: sum(({ readsCalled }) => readsCalled),
      broken: sum(({ broken }) => broken),
      relayed: sum(({ relayed }) => relayed),
      bypassed: sum(({ bypassed }) => bypassed),
      relayProblem: clientsOfServers.find(({ relayProblem }) => relayProblem !== null)?.relayProblem ?? null,
      lost: sum(({ lost }) => lost),
      paused: sum(({ paused }) => paused),
      resumed: sum(({ resumed }) => resumed),
      copies: sum(({ copies }) => copies),
      answeredAgain: sum(({ answeredAgain }) => answeredAgain),
      unanswered: sum(countUnanswered),
    };
  }

  writesThrough(nodes: readonly NodeName[]): number {
    const servers = new Set(nodes.flatMap((node) => this.serversOf(node)));
    return [...servers].reduce((sum, server) => sum + this.#clients(server).writes, 0);
  }

  /**
   * Takes the reply to an operation, and counts it if it is an acknowledged write. A refused cas has written nothing.
   */
  answered(node: NodeName, request: ClientRequest, { outcome, output }: Pick<ClientReply, "outcome" | "output">): void {
    if (outcome !== "ok" || onlyReads(request)) return;
    if (request.function === "cas" && (fieldOf(output, "status") ?? "ok") !== "ok") return;
    this.#clients(node).writes += 1;
    if (this.#hasBreakers) for (const { breaker } of this.#nodes.values()) breaker?.written(request.key);
  }

  /** The breaker of this node's clients. It is null if they have no fault of connections, or cannot use a relay. */
  breakerFor(node: NodeName): Breaker | null {
    return cannotUseRelays(this.#clients(node)) ? null : this.#clients(node).breaker;
  }

  /** How a request to this node must be repeated now, if at all. */
  repeatFor(node: NodeName): RequestRepeat | null {
    const { trouble } = this.#clients(node);
    return trouble?.how === "repeat" ? trouble.repeat : null;
  }

  /** Counts an operation whose request is leaving. If the clients of its node are to die, its client is killed. */
  called(thread: number, node: NodeName, isRead = false): void {
    const clients = this.#clients(node);
    clients.idle.delete(thread);
    clients.called += 1;
    if (isRead) clients.readsCalled += 1;
    else this.#memory.hasWrites = true;
    this.#underWay.set(thread, node);

    const { trouble, died } = clients;
    if (trouble?.how !== "die" || died.has(thread)) return;
    if (trouble.withinMs === undefined) return this.kill(thread);

    const { random } = this.#memory;
    if (isRead || (died.size > 0 && !random.chance(shareOfWritesHit))) return;
    // The moment is drawn on a logarithmic scale, because a write takes a millisecond on a healthy cluster, and a
    // second during an election.
    this.kill(thread, Math.floor((trouble.withinMs + 1) ** random.unit()) - 1);
  }

  /** Counts the copy of a repeated request, or the answer to that copy. */
  repeated(node: NodeName, stage: "sent" | "answered"): void {
    const clients = this.#clients(node);
    if (stage === "sent") clients.copies += 1;
    else clients.answeredAgain += 1;
  }

  /** Whether the thread's client dies now: only while the trouble is on, and only once. */
  dies(thread: number): boolean {
    const node = this.#underWay.get(thread);
    if (node === undefined) return false;
    const clients = this.#clients(node);
    if (clients.trouble?.how !== "die" || clients.died.has(thread)) return false;
    clients.died.add(thread);
    this.#dying.set(thread, node);
    return true;
  }

  /** Takes the end of a thread's operation. An indeterminate one counts as lost if its client was killed. */
  completed(thread: number, outcome: "ok" | "fail" | "info"): void {
    this.#underWay.delete(thread);
    const nodeOfDeath = this.#dying.get(thread);
    this.#dying.delete(thread);
    if (nodeOfDeath !== undefined && outcome === "info") {
      const clients = this.#clients(nodeOfDeath);
      clients.lost += 1;
      clients.unanswered.add(thread);
      clients.idle.add(thread);
    } else if (outcome !== "info") {
      for (const clients of this.#nodes.values()) {
        const wasUnanswered = clients.unanswered.delete(thread);
        clients.hasNewAnswer ||= wasUnanswered;
      }
    }
  }

  #clients(node: NodeName): NodeClients {
    return this.#nodes.getOrInsertComputed(node, newClients);
  }
}
