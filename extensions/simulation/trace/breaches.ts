// Finds the breaches of a trace: the moments at which a node broke a rule of consensus. A checker sees only the symptom
// of a bug, such as a stale read. The trace of a simulated run has every message and disk write, so it also shows the
// cause. This file replays the trace, and checks these rules, which hold for any leader-based log. A ballot is Paxos'
// name for Raft's term, and a node that has promised a ballot must ignore all smaller ones.
//
// - A follower appends no command from a leader whose ballot is below the one that it has promised.
// - A leader decides (commits) an entry only when a majority has it on disk.
// - All nodes decide the same command for each entry.
// - A client gets its answer only when a majority has its command on disk, or from a read that is up to date.
// - The log of a new leader holds every write that was acknowledged to a client.
//
// Each breach comes with sentences for the steps that led to it. `cluster/trace.ts` defines the events.
import type { TracedCommand, TracedMessage, TraceEvent } from "../../../cluster/index.js";
import { plural } from "../../../common/index.js";
import { BreachList } from "./breach-list.js";
import { commandOf, compareBallots, Replicas, requestNameOf, sameCommand } from "./replicas.js";
import type { ClientConnection, Holding, Replica } from "./replicas.js";
import { InvariantBreaches } from "./invariant-breaches.js";
import { Quorums, type Membership } from "./quorums.js";
import { step, quoted, onDisk, type Breach, type Holder, type TraceEventOf, type TraceStep } from "./steps.js";

type SendEvent = TraceEventOf<"send">;

// A long trace has very many messages, and only the latest ones can explain a breach. So the search remembers only this
// many arrivals at each node (`#deliveriesByNode`), and this many acknowledgements on each link (`#acceptClaims`).
const maxDeliveriesPerNode = 200;
const maxClaimsPerLink = 50;

/** The arrival of a message with commands, and the ballot that the receiver had promised at that moment. */
interface Delivery {
  readonly event: TraceEventOf<"receive">;
  readonly promised: string;
}

/**
 * All breaches in order of time. Only the first few of each rule are kept, plus those that involve one of `requests`,
 * the client requests that the checker's violation is about.
 */
export function findBreaches(
  events: readonly TraceEvent[],
  groups: Membership,
  requests: ReadonlySet<string> = new Set(),
): readonly Breach[] {
  const breaches = new BreachList(requests);
  const search = new BreachSearch(new Quorums(groups, events), breaches);
  const invariants = new InvariantBreaches();
  for (const event of events) {
    search.take(event);
    invariants.take(event);
  }
  search.finish();
  return [...breaches.found, ...invariants.found].toSorted((a, b) => a.timeNs - b.timeNs);
}

/** A command that a node decided or acknowledged, and when it did so. */
interface CommandAtNode {
  readonly command: TracedCommand;
  readonly node: string;
  readonly timeNs: number;
}

/** Replays a trace event by event, and adds each breach that it finds to a `BreachList`. */
class BreachSearch {
  readonly #replicas = new Replicas();
  /** The send event of each message, by its id. */
  readonly #sends = new Map<number, SendEvent>();
  /** The arrival time of each message, by its id. */
  readonly #arrivalNs = new Map<number, number>();
  /** For each node, the latest messages that have brought it commands. */
  readonly #deliveriesByNode = new Map<string, Delivery[]>();
  /** When a node first promised a ballot, by "node ballot". */
  readonly #promisedAtNs = new Map<string, number>();
  /** The first decision of each log entry, by "group/index". */
  readonly #decided = new Map<string, CommandAtNode>();
  /** How many entries each node had decided in its previous state. */
  readonly #decidedLength = new Map<string, number>();
  /** The most entries that each node has ever decided. A crash does not undo that. */
  readonly #mostDecided = new Map<string, number>();
  /** The terms whose leader's log has been checked, as "node ballot". A term is one node's leadership in one ballot. */
  readonly #checkedTerms = new Set<string>();
  /** The writes that clients got an answer for. */
  readonly #acknowledged: CommandAtNode[] = [];
  /** The requests whose first answer has been checked. */
  readonly #checkedAnswers = new Set<string>();
  /** The latest messages in which a node said how many entries it had accepted, by "sender receiver". */
  readonly #acceptClaims = new Map<string, SendEvent[]>();
  /** The checks that wait for a node's next write; see `#deferUntilWritten`. */
  readonly #deferredChecks = new Map<string, (() => void)[]>();

  constructor(
    private readonly quorums: Quorums,
    private readonly breaches: BreachList,
  ) {}

  /** Processes the next event of the trace. */
  take(event: TraceEvent): void {
    // An append is checked before the event is applied, so the check sees the node as it was before the write.
    if (event.what === "write") this.#checkAppend(event);
    this.#replicas.follow(event);
    this.quorums.follow(event);
    if (event.node !== null && (event.what === "write" || event.what === "send")) this.#runDeferredChecks(event);

    switch (event.what) {
      case "send":
        this.#sends.set(event.id, event);
        if (event.message.accepted !== undefined) this.#recordAcceptClaim(event);
        // A node may forward a client's request to another node. The answer comes back in a `RoutedReply` message.
        if (event.message.kind === "RoutedReply") this.#checkAnswers(event, event.message.commands ?? [], [event.id]);
        if (event.message.ballot !== undefined) this.#checkNewLeader(event);
        return;
      case "receive":
        this.#arrivalNs.set(event.id, event.time_ns);
        this.#recordDelivery(event);
        return;
      case "answer":
        this.#checkAnswers(event, [event.command], [], event);
        return;
      case "state": {
        const promise = `${event.node} ${event.state.promised}`;
        if (!this.#promisedAtNs.has(promise)) this.#promisedAtNs.set(promise, event.time_ns);
        this.#checkDecision(event);
        return;
      }
      default:
    }
  }

  /** Runs the checks that still wait at the end of the trace. */
  finish(): void {
    // `splice(0)` empties the list and returns its items, so that each check runs only once.
    for (const actions of this.#deferredChecks.values()) for (const action of actions.splice(0)) action();
  }

  /**
   * Defers a check until the trace shows the node's current log. A node changes its log in memory first. The trace
   * shows the change only when the node writes it, which is when the node has handled its current input, or after a
   * pending fsync.
   */
  #deferUntilWritten(node: string, action: () => void): void {
    this.#deferredChecks.getOrInsert(node, []).push(action);
  }

  /**
   * Runs and removes a node's deferred checks if this event shows the node's current log. A `write` event does so. A
   * `send` event does so only if no write is pending: the node would already have written any change of its log.
   */
  #runDeferredChecks({ node, what }: TraceEvent): void {
    if (node === null || (what === "send" && this.#replicas.of(node).pending !== null)) return;
    for (const action of this.#deferredChecks.get(node)?.splice(0) ?? []) action();
  }

  /** The members of a node's group. If the group is unknown, all nodes of the trace count as its members. */
  #members(node: string): readonly string[] {
    return this.quorums.membersOf(node) ?? this.#replicas.all.map((replica) => replica.node);
  }

  /**
   * How many disks must hold a command. The trace does not say who was a member when. So if the members ever change,
   * this returns 1, to avoid reporting breaches that did not happen.
   */
  #majoritySize(node: string): number {
    return this.quorums.haveChanged ? 1 : Math.floor(this.#members(node).length / 2) + 1;
  }

  /** Remembers the arrival of a message that carries commands under a ballot. Other messages are ignored. */
  #recordDelivery(event: TraceEventOf<"receive">): void {
    const message = this.#sends.get(event.id)?.message;
    if (event.node === null || message?.ballot === undefined || (message.count ?? 0) === 0) return;
    const promised = this.#replicas.of(event.node).state?.promised ?? "none";
    const deliveries = this.#deliveriesByNode.get(event.node) ?? [];
    deliveries.push({ event, promised });
    this.#deliveriesByNode.set(event.node, deliveries.slice(-maxDeliveriesPerNode));
  }

  /** Detects a follower that appends a command which reached it only under ballots below the one it had promised. */
  #checkAppend(event: TraceEventOf<"write">): void {
    if (event.node === null) return;
    const replica = this.#replicas.of(event.node);
    if (replica.state?.role === "leader") return;

    for (const change of event.changes) {
      if (change.type !== "append") continue;
      // A command without an id came from no client, and is not checked.
      for (const command of change.commands.filter(({ id }) => id !== null)) {
        const deliveries = this.#deliveriesOf(event.node, command);
        // `last` is the latest message that brought the command. `isAlwaysStale` says that each of those messages had a
        // smaller ballot than the node had promised when it arrived.
        const last = deliveries.at(-1);
        const isAlwaysStale = deliveries.every(
          ({ event: { id }, promised }) => compareBallots(this.#message(id)?.ballot ?? "none", promised) < 0,
        );
        if (last === undefined || !isAlwaysStale) continue;
        this.#reportDeposedLeader(event.node, command, last.event, last.promised);
      }
    }
  }

  /** The messages that brought this command to a node. */
  #deliveriesOf(node: string, command: TracedCommand): readonly Delivery[] {
    return (this.#deliveriesByNode.get(node) ?? []).filter(({ event: { id } }) =>
      this.#message(id)?.commands?.some((carried) => sameCommand(carried, command)),
    );
  }

  /** Reports that `node` took a command from a leader that had been replaced. `promised` is the node's newer ballot. */
  #reportDeposedLeader(node: string, command: TracedCommand, arrival: TraceEventOf<"receive">, promised: string): void {
    const send = this.#sends.get(arrival.id);
    if (send === undefined) return;

    const ballot = send.message.ballot ?? "none";
    const fateNote = send.fate === "held by a cut" ? "; the cut holds it back" : "";
    const sent = `${send.node}, leader of ballot ${ballot}, sends ${quoted(command)} to ${node}${fateNote}.`;
    const steps = [step(send.time_ns, send.node, sent, [arrival.id]), ...this.#promiseStep(node, promised)];
    const text =
      `${node} takes ${quoted(command)} from ${arrival.from}, whose ballot ${ballot} is over: ` +
      `${node} has promised ${promised} and should have ignored it.`;
    this.breaches.add({
      rule: "obeyed a deposed leader",
      event: arrival,
      commands: [command],
      text,
      earlierSteps: steps,
      messages: [arrival.id],
    });
  }

  /** A step for the moment at which `node` first promised `ballot`, if the trace shows that moment. */
  #promiseStep(node: string, ballot: string): readonly TraceStep[] {
    const timeNs = this.#promisedAtNs.get(`${node} ${ballot}`);
    if (timeNs === undefined) return [];
    const text = `${node} promises ballot ${ballot}: from now on it must ignore every smaller ballot.`;
    return [step(timeNs, node, text)];
  }

  #message(id: number): TracedMessage | undefined {
    return this.#sends.get(id)?.message;
  }

  /** Checks that a newly decided entry is on a quorum's disks, and that all nodes agree on it. */
  #checkDecision({ node, time_ns: timeNs, state }: TraceEventOf<"state">): void {
    if (node === null) return;
    const previousLength = this.#decidedLength.get(node) ?? 0;
    this.#decidedLength.set(node, state.decided);
    this.#mostDecided.set(node, Math.max(state.decided, this.#mostDecided.get(node) ?? 0));
    if (state.decided <= previousLength) return;

    // The check below is deferred, but must judge the disks as they are at the moment of the decision. So each member's
    // entry is read here.
    const replica = this.#replicas.of(node);
    const members = this.#members(node);
    const entries = new Map(members.map((name) => [name, this.#replicas.of(name).disk[state.decided - 1]]));

    this.#deferUntilWritten(node, () => {
      const command = commandOf(replica.log[state.decided - 1]);
      const wasDecided = this.#decided.has(`${state.group}/${state.decided - 1}`);
      this.#checkAgreement(replica, state.group, previousLength, state.decided, timeNs);
      // The quorum is checked only where a leader is the first to decide a client's command.
      if (state.role !== "leader" || wasDecided || command === null || command.id === null) return;

      const holders = this.#holders(members, (member) => this.#replicas.isRequest(entries.get(member.node), command));
      if (holders.length >= this.#majoritySize(node)) return;

      const text =
        `${node} decides ${quoted(command)} as entry ${state.decided}, though ${onDisk(holders)}; ` +
        `${this.#majoritySize(node)} of ${members.length} are needed.`;
      this.breaches.add({
        rule: "decided without a quorum",
        event: { time_ns: timeNs, node },
        commands: [command],
        text,
        earlierSteps: this.#falseClaimSteps(node, state.promised, state.decided, command, timeNs),
        decides: state.decided,
      });
    });
  }

  #recordAcceptClaim(event: SendEvent): void {
    const link = `${event.node ?? ""} ${event.to}`;
    const claims = this.#acceptClaims.get(link) ?? [];
    claims.push(event);
    this.#acceptClaims.set(link, claims.slice(-maxClaimsPerLink));
  }

  /**
   * A step for each member that told the leader `node`, under `ballot` and by `untilNs`, that it had accepted `length`
   * entries, although its disk does not hold `command` as the last of those entries.
   */
  #falseClaimSteps(
    node: string,
    ballot: string,
    length: number,
    command: TracedCommand,
    untilNs: number,
  ): readonly TraceStep[] {
    return this.#members(node).flatMap((member): TraceStep[] => {
      const send = (this.#acceptClaims.get(`${member} ${node}`) ?? []).find(
        ({ message, time_ns: timeNs }) =>
          timeNs <= untilNs && message.ballot === ballot && (message.accepted ?? 0) >= length,
      );

      const entry = this.#replicas.of(member).disk[length - 1];
      if (send === undefined || this.#replicas.isRequest(entry, command) !== "no") return [];

      const other = commandOf(entry);
      const content = other === null ? "an older one" : quoted(other);
      const diskContent = entry === undefined ? `its disk has no entry ${length}` : `its entry ${length} is ${content}`;
      const text = `${member} tells ${node} that it accepted ${plural(send.message.accepted ?? 0, "entry", "entries")} under ${ballot}; but ${diskContent}.`;
      return [{ ...step(send.time_ns, member, text, [send.id]), kind: "wrong" }];
    });
  }

  /** Compares the entries from `from` up to `to`, which a node has just decided, with the decisions of other nodes. */
  #checkAgreement({ log, node }: Replica, group: number, from: number, to: number, timeNs: number): void {
    for (let index = from; index < Math.min(to, log.length); index += 1) {
      const command = commandOf(log[index]);
      if (command === null) continue;
      const entryName = `${group}/${index}`;
      const earlier = this.#decided.get(entryName);
      if (earlier === undefined) this.#decided.set(entryName, { command, node, timeNs });
      else if (!sameCommand(earlier.command, command)) this.#reportDiverged(node, index, command, earlier, timeNs);
    }
  }

  /** Explains why `node` has `command` at `index` of its log, where another node has decided `agreedCommand`. */
  #explainDivergence(
    node: string,
    index: number,
    command: TracedCommand,
    agreedCommand: TracedCommand,
  ): readonly TraceStep[] {
    const arrival = this.#deliveriesOf(node, command).at(-1)?.event;
    if (arrival === undefined) return [];

    // `missed` is the last message in which the same sender had already sent the agreed command to this node.
    const missed = [...this.#sends.values()].findLast(
      (send) =>
        send.to === node &&
        send.node === arrival.from &&
        send.time_ns <= arrival.time_ns &&
        send.message.ballot !== undefined &&
        send.message.commands?.some((carried) => sameCommand(carried, agreedCommand)) === true,
    );

    const lost = missed === undefined ? [] : [this.#missedStep(node, missed, agreedCommand)];
    const text = `${node} receives ${quoted(command)} from ${arrival.from} (${arrival.message.text}), and puts it at entry ${index + 1}.`;
    return [...lost, step(arrival.time_ns, node, text, [arrival.id])];
  }

  /** A step for a message with a command that `node` should have taken, but that was lost or ignored. */
  #missedStep(
    node: string,
    { id, time_ns: sentNs, node: from, message }: SendEvent,
    command: TracedCommand,
  ): TraceStep {
    const arrivedNs = this.#arrivalNs.get(id);
    const quotedCommand = quoted(command);
    if (arrivedNs === undefined)
      return step(sentNs, from, `${from ?? ""} sends ${quotedCommand} to ${node}: it never arrives.`, [id]);
    const text = `${node} receives ${quotedCommand} from ${from ?? ""} (${message.text}), and does not take it.`;
    return step(arrivedNs, node, text, [id]);
  }

  #reportDiverged(node: string, index: number, command: TracedCommand, earlier: CommandAtNode, timeNs: number): void {
    const earlierText = `${earlier.node} decides ${quoted(earlier.command)} as entry ${index + 1} of the log.`;

    const text = `${node} decides ${quoted(command)} as entry ${index + 1}, where ${earlier.node} has ${quoted(earlier.command)}: the logs differ from here on.`;
    const decides = index + 1;
    const steps = [
      { ...step(earlier.timeNs, earlier.node, earlierText), decides },
      ...this.#explainDivergence(node, index, command, earlier.command),
    ];

    this.breaches.add({
      rule: "decided two different commands",
      event: { time_ns: timeNs, node },
      commands: [command, earlier.command],
      text,
      earlierSteps: steps,
      decides,
    });
  }

  /**
   * Checks the first answer to each request. `messages` holds the ids of the messages that carry the answers. `client`
   * is the connection on which the answer goes back, or null if it goes to another node that had forwarded the request.
   */
  #checkAnswers(
    event: { readonly node: string | null; readonly time_ns: number; readonly to?: string },
    answers: readonly TracedCommand[],
    messages: readonly number[],
    client: ClientConnection | null = null,
  ): void {
    const { node, time_ns: timeNs, to } = event;
    if (node === null) return;
    const forwarded = to === undefined ? "" : ` for ${to}`;

    for (const answer of answers) {
      const request = this.#replicas.asked(answer.id, client);
      if (request === null || request.request === null || answer.kind === "refusal") continue;
      const requestName = requestNameOf(request);
      if (this.#checkedAnswers.has(requestName)) continue;
      this.#checkedAnswers.add(requestName);

      const flaw = this.#flawOfAnswer(node, request, `${node} answers ${quoted(request)} (${answer.text})${forwarded}`);
      if (flaw !== null) this.breaches.add({ ...flaw, event, commands: [request], messages });
      if (request.kind !== "read") this.#acknowledged.push({ command: request, node, timeNs });
    }
  }

  /** Says which rule an answer breaks. Returns null if the node was allowed to answer. */
  #flawOfAnswer(node: string, request: TracedCommand, answerClause: string): Flaw | null {
    const members = this.#members(node);
    const majority = this.#majoritySize(node);
    const holders = this.#holders(members, ({ disk }) => this.#replicas.holds(disk, request));
    if (holders.length >= majority && !this.quorums.skipsLog(request)) return null;

    // A read needs no log entry if the node's copy has all that was decided before the read began.
    const { state, log } = this.#replicas.of(node);
    if (request.kind === "read" && this.quorums.isBehind(state, request)) {
      const unasked = this.quorums.skipsLog(request) || holders.length > 0 ? "" : ", without asking the others";
      const text = `${answerClause} from its own copy${unasked}: ${this.#describeLag(node, members)}.`;
      return { rule: "answered without the log", text };
    }
    const isOutsideLog = this.quorums.skipsLog(request) || this.#replicas.holds(log, request) !== "yes";
    if (request.kind === "read" && isOutsideLog) return null;

    const needed = `${majority} of ${members.length} are needed`;
    const shortage = holders.length === 0 ? " before it is on any disk" : `, though ${onDisk(holders)}`;
    return { rule: "answered without a quorum", text: `${answerClause}${shortage}; ${needed}.` };
  }

  /** Describes how far a node is behind its group. */
  #describeLag(node: string, members: readonly string[]): string {
    const decided = (name: string): number => this.#mostDecided.get(name) ?? 0;
    const furthest = members.filter((name) => name !== node).toSorted((a, b) => decided(b) - decided(a))[0] ?? node;
    const own = this.#replicas.of(node).state?.decided ?? 0;
    const ahead =
      decided(furthest) > own ? `${furthest} already ${decided(furthest)}` : `${node} itself earlier ${decided(node)}`;
    return `it has decided ${plural(own, "entry", "entries")}, ${ahead}`;
  }

  /** The members whose disks have a command, or may have it. */
  #holders(members: readonly string[], holdingOf: (replica: Replica) => Holding): readonly Holder[] {
    return members
      .map((node) => ({ node, holds: holdingOf(this.#replicas.of(node)) }))
      .filter(({ holds }) => holds !== "no");
  }

  /** When a leader sends its first `Accept` or `AcceptSync`, checks that its log has every acknowledged write. */
  #checkNewLeader(event: SendEvent): void {
    const { node, message } = event;
    if (node === null || (message.kind !== "AcceptSync" && message.kind !== "Accept")) return;
    const term = `${node} ${message.ballot ?? ""}`;
    if (this.#checkedTerms.has(term)) return;
    this.#checkedTerms.add(term);

    this.#deferUntilWritten(node, () => this.#checkLeaderLog(event, node));
    this.#runDeferredChecks(event);
  }

  #checkLeaderLog(event: SendEvent, node: string): void {
    const members = this.#members(node);
    const { log } = this.#replicas.of(node);
    const missing = this.#acknowledged.find(
      ({ command, node: answerer, timeNs }) =>
        timeNs < event.time_ns && members.includes(answerer) && this.#replicas.holds(log, command) === "no",
    );
    if (missing === undefined) return;

    const ballot = event.message.ballot ?? "";
    const acknowledgementText = `${missing.node} answers ${quoted(missing.command)}: it is acknowledged.`;
    this.breaches.add({
      rule: "lost what was acknowledged",
      event,
      commands: [missing.command],
      text: `${node} leads ballot ${ballot} with a log that lacks ${quoted(missing.command)}: what was acknowledged is lost.`,
      earlierSteps: [step(missing.timeNs, missing.node, acknowledgementText)],
      messages: [event.id],
    });
  }
}

/** A broken rule, and a sentence that says how it was broken. */
interface Flaw {
  readonly rule: Breach["rule"];
  readonly text: string;
}
