// The simulation checks invariants of consensus while it runs (`extensions/simulation/cluster/invariants.ts`), and writes a
// `violation` event into the trace when one fails. This file turns each such event into a breach: a broken rule with
// the sentences, or steps, that explain it (`steps.ts`). It adds a step for the message or the election that led to it.
import type { TraceEvent } from "../../../cluster/index.js";
import { electionStep, step, type Breach, type TraceEventOf, type TraceStep } from "./steps.js";

/** Only this many breaches are kept, because later ones are usually consequences of the first. */
const maxBreaches = 3;
/** A node's message counts as a reply only to a message that arrived within this time before it. */
const maxReplyDelayNs = 100e6;

interface NodeActivity {
  /** The latest consensus message that the node received. */
  lastReceived?: TraceEventOf<"receive">;
  /** When the node last became leader, and under which ballot (Paxos' name for Raft's term). */
  lastTerm?: { readonly timeNs: number; readonly ballot: string };
  /** The number of the node's write whose fsync has not returned. */
  pendingWrite?: number | undefined;
}

export class InvariantBreaches {
  readonly found: Breach[] = [];
  readonly #activity = new Map<string, NodeActivity>();
  /** The breaches that still wait for the `send` event of the message that caused them: indices, by "time node". */
  readonly #awaitingMessage = new Map<string, number>();

  /** Processes the next event of the trace. */
  take(event: TraceEvent): void {
    if (event.node === null) return;
    const activity = this.#activity.getOrInsertComputed(event.node, (): NodeActivity => ({}));
    if (event.what === "send") this.#attachMessage(event);
    else if (event.what === "violation") this.#report(event, activity);
    else if (event.what === "receive" && event.message.topic === "agreement") activity.lastReceived = event;
    else if (event.what === "write") activity.pendingWrite = event.write;
    else if (event.what === "durable" || event.what === "crash") activity.pendingWrite = undefined;
    else if (event.what === "state") {
      const { role, phase, promised: ballot } = event.state;
      const beginsTerm = role === "leader" && phase === "accept" && activity.lastTerm?.ballot !== ballot;
      if (beginsTerm) activity.lastTerm = { timeNs: event.time_ns, ballot };
    }
  }

  #report({ time_ns: timeNs, node, invariant, text }: TraceEventOf<"violation">, activity: NodeActivity): void {
    if (this.found.length >= maxBreaches) return;

    // A node breaks these two invariants by sending a message: one that claims something which is not on its disk yet,
    // or one that goes against a ballot which it has promised.
    const isBrokenByMessage = invariant === "claims are durable" || invariant === "promises are kept";
    const received = isBrokenByMessage ? lastReceivedStep(activity, timeNs) : [];
    // A node can lead the same ballot twice if it crashed in between. Its earlier election gets a step here. The crash
    // and the restart need none, because they appear as faults.
    const term = invariant === "one leader per ballot" ? activity.lastTerm : undefined;
    const elected = term === undefined ? [] : [electionStep(term.timeNs, node, term.ballot)];

    const risk = invariant === "claims are durable" ? describeRisk(activity) : "";
    const wrong: TraceStep = { ...step(timeNs, node, `${respellBallots(text)}.${risk}`), kind: "wrong" };
    if (isBrokenByMessage) this.#awaitingMessage.set(`${timeNs} ${node ?? ""}`, this.found.length);
    this.found.push({ rule: "an invariant", timeNs, node, commands: [], steps: [...received, ...elected, wrong] });
  }

  /**
   * Adds a message to the breach that it caused. The simulation reports a broken invariant just before it sends the
   * offending message, so that is the node's next consensus message with the same time.
   */
  #attachMessage({ id, time_ns: timeNs, node, message }: TraceEventOf<"send">): void {
    const timeAndNode = `${timeNs} ${node ?? ""}`;
    const index = this.#awaitingMessage.get(timeAndNode);
    const breach = index === undefined ? undefined : this.found[index];
    const last = breach?.steps.at(-1);
    if (index === undefined || breach === undefined || last === undefined || message.topic !== "agreement") return;

    this.#awaitingMessage.delete(timeAndNode);
    this.found[index] = { ...breach, steps: [...breach.steps.slice(0, -1), { ...last, messages: [id] }] };
  }
}

/** Says what a crash would do to something that a node has claimed to have on its disk. */
function describeRisk({ pendingWrite }: NodeActivity): string {
  if (pendingWrite === undefined) return " No write is under way, so a crash now would lose it.";
  return ` Its write ${pendingWrite} is still under way, so a crash now could lose it.`;
}

/** The invariants write a ballot as `3.0.2` (number, priority, node), and all other steps write it as `3.n2`. */
function respellBallots(text: string): string {
  return text.replaceAll(/\b0\.0\.0\b/g, "no ballot").replaceAll(/\b(\d+)\.0\.(\d+)\b/g, "$1.n$2");
}

/** A step for the message that a node received just before it replied wrongly, if there is one. */
function lastReceivedStep({ lastReceived: received }: NodeActivity, timeNs: number): readonly TraceStep[] {
  if (received === undefined || received.time_ns < timeNs - maxReplyDelayNs) return [];
  const text = `${received.node ?? ""} receives from ${received.from}: ${received.message.text}.`;
  return [step(received.time_ns, received.node, text, [received.id])];
}
