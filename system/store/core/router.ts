// Routes a client's request from any node to the leader of its key's group. The answer returns through the node that
// the client asked.
//
// A member of the group knows its leader from the election, and forwards the request there. Any other node does not,
// so it keeps a *hint* for the group: the node that answered last. It sends requests to that node, which may forward
// them once more, and it tries the next node when the hinted one refuses, stays silent or is not connected.
import { noWaiter } from "./command-log.js";
import type { Counters } from "./counters.js";
import type { ClientResponse, CoreConfiguration, GroupId, NodeId, RefusalReason, Waiter } from "./interface.js";
import type { RoutedAnswer, RoutedRequest } from "./messages.js";
import type { Outbox } from "./outbox.js";
import { groupOfKey } from "./partition-table.js";

/** The router's view of this node's group. */
export interface LocalGroup {
  readonly group: GroupId;
  /** The group's members. `epoch` counts how often they have changed. */
  readonly configuration: { readonly epoch: number; readonly members: readonly NodeId[] };
  readonly isMember: boolean;
  readonly isLeader: boolean;
  /** The number of this start of the node, as the addresses of its clients carry it (`Waiter.incarnation`). */
  readonly incarnation: number;
  /** The node that this one takes for the leader. Null if there is none, if it is suspected, or if it is this node. */
  readonly leader: NodeId | null;
  /** Hands a request to the leader, which is this node. Returns why it is refused, or null. */
  submit(request: RoutedRequest): RefusalReason | null;
}

/** The node that gets the requests for a group in which this node is not a member. */
interface Hint {
  node: NodeId;
  /** The ticks since the node was sent a request that it has not answered. Null if it owes no answer. */
  silentTicks: number | null;
}

export class Router {
  readonly #hints = new Map<GroupId, Hint>();

  /**
   * `groups` lists, for each group, the nodes that may be its members. `linked` holds the peers to which this node has
   * an outgoing connection.
   */
  constructor(
    private readonly configuration: CoreConfiguration,
    private readonly outbox: Outbox,
    private readonly counters: Counters,
    private readonly groups: readonly (readonly NodeId[])[],
    private readonly local: LocalGroup,
    private readonly linked: ReadonlySet<NodeId>,
  ) {}

  /** Routes a request of one of this node's own clients, or one that another node has forwarded. */
  route(request: RoutedRequest): void {
    const refusal = this.#refusal(request);
    if (refusal !== null) this.refuse(request, refusal);
    else if (request.group === this.local.group) this.#routeHere(request);
    else this.#forward(request, this.#memberOf(request.group));
  }

  /** The group that a node may join; -1 for an unknown node. */
  groupOf(node: NodeId): GroupId {
    return this.groups.findIndex((pool) => pool.includes(node));
  }

  /** Passes the answers to forwarded requests on to this node's clients. */
  onRoutedReply(from: NodeId, answers: readonly RoutedAnswer[]): void {
    for (const { waiter, response } of answers) {
      // Drop an answer to a request from before this node's restart. That client is gone, and the number of its
      // connection may belong to another one by now.
      if (waiter.origin !== this.configuration.node || waiter.incarnation !== this.local.incarnation) continue;
      this.outbox.reply(waiter.connection, response);
    }
    this.#learn(from, answers);
  }

  onTick(): void {
    for (const [group, hint] of this.#hints) {
      if (hint.silentTicks === null) continue;
      hint.silentTicks += 1;
      // The failure detector watches only the members of this node's group. So a hinted node is replaced when it has
      // been silent for as long as that detector's first period.
      if (hint.silentTicks > this.configuration.timing.detector) this.#turn(group, hint);
    }
  }

  /** Sends an answer to the client that waits for it, wherever it is. */
  answer(waiter: Waiter, response: ClientResponse): void {
    // The log has dropped the address of this command's client (see `noWaiter`), so nobody can be answered.
    if (waiter.origin === noWaiter.origin) return;
    if (waiter.origin !== this.configuration.node) this.outbox.answer(waiter.origin, { waiter, response });
    else if (waiter.incarnation === this.local.incarnation) this.outbox.reply(waiter.connection, response);
  }

  /**
   * Refuses a request. The refusal is *definite*, which means that this attempt can never take effect, only if the
   * request never left the client's node.
   */
  refuse(request: RoutedRequest, reason: RefusalReason): void {
    this.counters.count("refused");
    const isLocal = request.hops === 0 && request.waiter.origin === this.configuration.node;
    // "changing" is never definite, because it means that the requested change of members has been proposed.
    const definite = isLocal && reason !== "changing";
    // "old-table" means that the client's epoch is out of date, so the refusal tells it the current one.
    const table = reason === "old-table" ? { epoch: this.local.configuration.epoch } : {};
    this.answer(request.waiter, { type: "refused", id: request.waiter.id, definite, reason, ...table });
  }

  /** Returns why the request does not fit its group or that group's epoch, or null if it does. */
  #refusal({ group, request }: RoutedRequest): RefusalReason | null {
    if (this.groups[group] === undefined) return "wrong-group";
    if (group === this.local.group && (request.epoch ?? Infinity) < this.local.configuration.epoch) return "old-table";

    if (request.type !== "operation") return null;
    const { operation } = request;
    if (groupOfKey(operation.key, this.groups.length) !== group) return "wrong-group";
    if (operation.function !== "transaction") return null;
    return operation.steps.every(([, key]) => groupOfKey(key, this.groups.length) === group) ? null : "wrong-group";
  }

  /** Routes a request for this node's own group: submits it if this node leads, and forwards it otherwise. */
  #routeHere(request: RoutedRequest): void {
    const { local } = this;
    if (!local.isLeader) return this.#forward(request, local.isMember ? local.leader : this.#memberOf(local.group));
    const refusal = local.submit(request);
    if (refusal !== null) this.refuse(request, refusal);
  }

  /** The nodes that a hint may name: the members of this node's own group, or all possible members of another. */
  #candidatesOf(group: GroupId): readonly NodeId[] {
    return group === this.local.group ? this.local.configuration.members : (this.groups[group] ?? []);
  }

  /** Sends the request on to `to`. Refuses it if `to` is null, or if it has been forwarded too often. */
  #forward(request: RoutedRequest, to: NodeId | null): void {
    if (to === null) this.refuse(request, "no-leader");
    else if (request.hops >= this.configuration.limits.hops) this.refuse(request, "hop-limit");
    else {
      this.counters.count("forwarded");
      this.outbox.route(to, { ...request, hops: request.hops + 1 });
    }
  }

  /** Chooses the node that gets a group's requests: the hinted one if it is connected, or else the next that is. */
  #memberOf(group: GroupId): NodeId | null {
    const members = this.#candidatesOf(group);
    let hint = this.#hints.get(group);
    if (hint === undefined) {
      const [first] = members;
      if (first === undefined) return null;
      hint = { node: first, silentTicks: null };
      this.#hints.set(group, hint);
    }

    if (!this.linked.has(hint.node) || !members.includes(hint.node)) this.#turn(group, hint);
    if (!this.linked.has(hint.node)) return null;
    hint.silentTicks ??= 0;
    return hint.node;
  }

  /** Moves a hint on to the next candidate that is connected, going round the list. */
  #turn(group: GroupId, hint: Hint): void {
    const members = this.#candidatesOf(group);
    const position = members.indexOf(hint.node);
    for (let step = 1; step <= members.length; step += 1) {
      const next = members[(position + step) % members.length];
      if (next === undefined || !this.linked.has(next)) continue;
      hint.node = next;
      break;
    }
    hint.silentTicks = null;
  }

  /**
   * Updates the hint for the group of `from`, which has sent these answers. Only a leader sends anything but refusals,
   * so such a sender becomes the hint. If the hinted node has sent only refusals, the hint moves on to the next node.
   */
  #learn(from: NodeId, answers: readonly RoutedAnswer[]): void {
    const group = this.groupOf(from);
    const hint = this.#hints.get(group);
    if (hint === undefined) return;

    if (answers.some(({ response }) => response.type !== "refused")) {
      hint.node = from;
      hint.silentTicks = null;
    } else if (hint.node === from) this.#turn(group, hint);
  }
}
