// The state of client faults, which the run loop applies. It uses no sockets or timers.
import { type ClientReply, type ClientRequest, type NodeName, type RequestRepeat } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { fieldOf } from "../../history/index.js";
import { cannotUseRelays, type ClientControl, type ClientCounts, type ClientTrouble } from "../../nemesis/index.js";
import { onlyReads } from "../../workloads/index.js";
import { getOrCreate } from "../../checker/index.js";
import { Breaker, type BreakerMemory } from "./connection-breaker.js";

/** Virtual time from a request to its client's death: shorter than most answers take. */
export const deathAfterNs = 1e6;

/** The state of one node's clients before their first request. */
const newClients = () => ({
  trouble: null as ClientTrouble | null,
  /** Threads whose client has died since the trouble began: none dies twice. */
  died: new Set<number>(),
  breaker: null as Breaker | null,
  called: 0,
  readsCalled: 0,
  writes: 0,
  broken: 0,
  relayed: 0,
  bypassed: 0,
  relayProblem: null as string | null,
  lost: 0,
  copies: 0,
  answeredAgain: 0,
  /** Threads whose client died and which were not answered since. */
  unanswered: new Set<number>(),
});
type NodeClients = ReturnType<typeof newClients>;

export class ClientFaults implements ClientControl {
  writesRest = false;
  readonly #nodes = new Map<NodeName, NodeClients>();
  /** The node of each thread's open operation. */
  readonly #underWay = new Map<number, NodeName>();
  /** Threads whose client dies and has not reported its operation's outcome yet. */
  readonly #dying = new Map<number, NodeName>();
  /** Only real runs have connections, and they cannot be repeated, so one seed serves all. */
  readonly #memory: BreakerMemory = { random: createRandom(0, "connections"), lengths: new Map(), redials: new Set() };
  #hasBreakers = false;

  /**
   * `kill` must call `dies` a moment later, and close the thread's client if it returns true.
   * `serversOf` gives the servers whose clients may depend on a fault's target.
   */
  constructor(
    private readonly kill: (thread: number) => void,
    private readonly serversOf: (node: NodeName) => readonly NodeName[] = (node) => [node],
  ) {}

  trouble(nodes: readonly NodeName[], trouble: ClientTrouble | null): void {
    this.#hasBreakers ||= trouble?.how === "break";
    for (const node of new Set(nodes.flatMap((target) => this.serversOf(target)))) {
      const clients = this.#clients(node);
      clients.trouble = trouble;
      clients.died.clear();
      clients.breaker?.end();
      clients.breaker = trouble?.how === "break" ? new Breaker(trouble.fault, this.#memory, clients) : null;
      if (trouble?.how !== "die") continue;
      for (const [thread, asked] of this.#underWay) if (asked === node) this.kill(thread);
    }
  }

  counts(node: NodeName): ClientCounts {
    const all = this.serversOf(node).map((server) => this.#clients(server));
    const sum = (of: (clients: NodeClients) => number): number => all.reduce((total, one) => total + of(one), 0);
    return {
      called: sum(({ called }) => called),
      readsCalled: sum(({ readsCalled }) => readsCalled),
      broken: sum(({ broken }) => broken),
      relayed: sum(({ relayed }) => relayed),
      bypassed: sum(({ bypassed }) => bypassed),
      relayProblem: all.find(({ relayProblem }) => relayProblem !== null)?.relayProblem ?? null,
      lost: sum(({ lost }) => lost),
      copies: sum(({ copies }) => copies),
      answeredAgain: sum(({ answeredAgain }) => answeredAgain),
      unanswered: sum(({ unanswered }) => unanswered.size),
    };
  }

  writesThrough(nodes: readonly NodeName[]): number {
    const servers = new Set(nodes.flatMap((node) => this.serversOf(node)));
    return [...servers].reduce((sum, server) => sum + this.#clients(server).writes, 0);
  }

  /** Counts an acknowledged write. A comparison that did not match has written nothing. */
  answered(node: NodeName, request: ClientRequest, { outcome, output }: Pick<ClientReply, "outcome" | "output">): void {
    if (outcome !== "ok" || onlyReads(request)) return;
    if (request.function === "cas" && (fieldOf(output, "status") ?? "ok") !== "ok") return;
    this.#clients(node).writes += 1;
    if (this.#hasBreakers) for (const { breaker } of this.#nodes.values()) breaker?.written(request.key);
  }

  /** The fault of connections that the clients of this node have now. */
  breakerFor(node: NodeName): Breaker | null {
    return cannotUseRelays(this.#clients(node)) ? null : this.#clients(node).breaker;
  }

  /** How a request to this node must be repeated now, if at all. */
  repeatFor(node: NodeName): RequestRepeat | null {
    const { trouble } = this.#clients(node);
    return trouble?.how === "repeat" ? trouble.repeat : null;
  }

  called(thread: number, node: NodeName, isRead = false): void {
    const clients = this.#clients(node);
    clients.called += 1;
    if (isRead) clients.readsCalled += 1;
    else this.#memory.hasWrites = true;
    this.#underWay.set(thread, node);
    if (clients.trouble?.how === "die" && !clients.died.has(thread)) this.kill(thread);
  }

  repeated(node: NodeName, what: "sent" | "answered"): void {
    const clients = this.#clients(node);
    if (what === "sent") clients.copies += 1;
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

  completed(thread: number, outcome: "ok" | "fail" | "info"): void {
    this.#underWay.delete(thread);
    const died = this.#dying.get(thread);
    this.#dying.delete(thread);
    if (died !== undefined && outcome === "info") {
      this.#clients(died).lost += 1;
      this.#clients(died).unanswered.add(thread);
    } else if (outcome !== "info") for (const { unanswered } of this.#nodes.values()) unanswered.delete(thread);
  }

  #clients(node: NodeName): NodeClients {
    return getOrCreate(this.#nodes, node, newClients);
  }
}
