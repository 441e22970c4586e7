// The causal trace of a violation: the few steps of a trace that explain it. It starts from the breaches
// (`breaches.ts`) and adds the clients' operations, the elections and the active faults.
import type { TracedCommand, TraceEvent } from "../../cluster/index.js";
import type { Violation } from "../../checker/index.js";
import type { Pair } from "../columns.js";
import { nearest } from "../order.js";
import type { FaultRecord } from "../payload.js";
import { chainTo, lateSteps, logSteps, messageStep, rareMessageSteps, partakersOf, spaced } from "./program-steps.js";
import type { Membership } from "./quorums.js";
import { Replicas, sameRequest } from "./replicas.js";
import { electionStep, step, type Breach, type Step } from "./steps.js";
import { stuckSteps } from "./stuck.js";

const maxSteps = 16;
const maxFaults = 3;
/** The causal trace of a program tells a whole run that is no larger than this, such as a shrunk one. */
const small = { operations: 12, faults: 8 };
/** The margin around a causal trace. */
const quietNs = 20e6;
/** A fault that ended this recently may still be the cause. */
const justBeforeNs = 100e6;

export interface CausalTraceInput {
  readonly events: readonly TraceEvent[];
  readonly breaches: readonly Breach[];
  readonly violations: readonly Violation[];
  readonly operations: readonly Pair[];
  readonly faults: readonly FaultRecord[];
  readonly groups: Membership;
  /** The trace shows only messages. */
  readonly isOpaque?: boolean;
}

export interface CausalTrace {
  /** In order of time. */
  readonly steps: readonly Step[];
  /** The breach that comes first, as a sentence; null where no rule was seen broken. */
  readonly cause: string | null;
  readonly fromNs: number;
  readonly toNs: number;
  /** Threads of the clients whose operations it is about. */
  readonly threads: readonly number[];
}

/** Builds the causal trace of the main violation; null without a violation. */
export function causalTraceOf(input: CausalTraceInput): CausalTrace | null {
  const violation = mainViolation(input.violations);
  if (violation === undefined) return null;
  const traced = askedFor(violation.operations, input);
  const culprit = violation.culprit === undefined ? [] : askedFor([violation.culprit], input);
  const commandsOf = (all: readonly TracedOperation[]): readonly TracedCommand[] =>
    all.flatMap(({ commands }) => commands);
  const breaches = related(input.breaches, commandsOf(traced), commandsOf(culprit));
  const clients = clientSteps(traced, input.events);
  const isOpaque = input.isOpaque === true;
  const isSmall =
    input.operations.filter(({ call }) => call.phase !== "final-read").length <= small.operations &&
    input.faults.length <= small.faults;
  const endNs = clients.at(-1)?.timeNs ?? violation.timeNs;
  if (isOpaque && isSmall && endNs !== null && breaches.length === 0) return wholeCausalTrace(violation, endNs, input);
  const stuck =
    violation.class === "unavailable" && !isOpaque
      ? stuckSteps(input.events, input.groups, endOfLastFault(input.faults))
      : [];
  const broken = [...breaches.flatMap(({ steps }) => steps), ...(isOpaque ? lostSteps(traced, input.events) : [])];
  const own = stuck.length === 0 ? [...broken, ...clients] : [...broken, ...stuck, ...clients.slice(0, 1)];
  if (own.length === 0) {
    const at = violation.timeNs ?? input.events.at(-1)?.time_ns ?? 0;
    return { steps: [], cause: null, fromNs: at - 10 * quietNs, toNs: at + quietNs, threads: [] };
  }
  const times = own.map(({ timeNs }) => timeNs);
  const fromNs = Math.min(...times);
  const toNs = Math.max(...times);
  const nodes = concerned(input.groups, own);
  const faults = input.faults.filter(({ targets }) =>
    targets.some((target) => target.split(">").some((node) => nodes.has(node))),
  );
  // A much earlier fault is already drawn as background. Its step would compress the time axis.
  const longBeforeNs = fromNs - 2 * Math.max(toNs - fromNs, justBeforeNs);
  const around = [
    ...leaderSteps(input.events, fromNs, toNs).filter(({ node }) => node !== null && nodes.has(node)),
    ...logSteps(input.events.filter(({ time_ns: ns }) => ns >= fromNs - justBeforeNs && ns <= toNs)),
    ...faultSteps(faults, fromNs, toNs).filter(({ timeNs }) => timeNs >= longBeforeNs),
  ];
  const steps = nearest(unique([...around, ...own]), maxSteps, ({ kind }) => rank.indexOf(kind));
  const begin = Math.min(fromNs, ...steps.map(({ timeNs }) => timeNs));
  const margin = Math.min(Math.max((toNs - begin) * 0.04, quietNs / 10), quietNs);
  const threads = [...new Set(traced.flatMap(({ pair, asks }) => (asks.length === 0 ? [] : pair.call.thread)))];
  const cause = (breaches[0]?.steps ?? stuck.slice(0, 2)).findLast(({ kind }) => kind === "wrong")?.text ?? null;
  return { steps, cause, fromNs: begin - margin, toNs: toNs + margin, threads };
}

/** In a small run, each fault and request is likely to matter. The causal trace ends at `toNs`, with the violation. */
function wholeCausalTrace(violation: Violation, toNs: number, input: CausalTraceInput): CausalTrace {
  const { operations: core, culprit, message } = violation;
  const events = input.events.filter(({ time_ns: ns }) => ns <= toNs);
  const faults = faultSteps(input.faults, 0, toNs, small.faults);
  // How the nodes began is not worth telling.
  const beganNs = Math.min(input.operations[0]?.call.time ?? 0, faults[0]?.timeNs ?? toNs);
  const rareMessages = rareMessageSteps(events, beganNs);
  const told = new Set(rareMessages.flatMap(({ messages }) => messages));
  const clients = input.operations.flatMap(({ call }, index): readonly Step[] => {
    if (call.phase === "final-read" && !core.includes(index)) return [];
    const own = clientSteps(askedFor([index], input), events).map((one) => ({ ...one, text: spaced(one.text) }));
    const [ask, answer] = own;
    if (ask?.node == null || answer === undefined) return own;
    const between = events.filter(({ time_ns: ns }) => ns >= ask.timeNs && ns <= answer.timeNs);
    const by = between.findLast((one) => one.what === "answer" && one.thread === call.thread)?.node ?? ask.node;
    const chain = chainTo({ ...answer, node: by }, between);
    const who = by === ask.node ? partakersOf(by, between, chain[0]) : `${by} answered in place of ${ask.node}.`;
    const isWrong = culprit === undefined ? answer.timeNs === toNs && core.includes(index) : index === culprit;
    const text = `${answer.text} ${who}`;
    // The last message before an answer mostly says what the node has relied on.
    const reason = core.includes(index) ? chain.find(({ id }) => !told.has(id)) : undefined;
    const messages = chain.map(({ id }) => id);
    const answered: Step = { ...answer, kind: isWrong ? "wrong" : "client", text, messages };
    return [ask, ...(reason === undefined ? [] : [messageStep([reason])]), answered];
  });
  const lost = rareMessages.length > 0 ? [] : lostSteps(askedFor(core, input), events);
  // A crash has no wrong answer.
  const end = core.length > 0 ? [] : [{ ...step(toNs, null, message), kind: "wrong" } as const];
  const ofNodes = [...logSteps(events), ...rareMessages, ...lateSteps(events, told), ...lost];
  const steps = unique([...faults, ...clients, ...ofNodes, ...end]);
  const threads = [...new Set(clients.flatMap(({ thread }) => thread ?? []))];
  return { steps, cause: null, fromNs: (steps[0]?.timeNs ?? 0) - quietNs / 10, toNs: toNs + quietNs / 10, threads };
}

/** The nodes of all groups in the causal trace. Faults and leaders of other groups are irrelevant. */
function concerned(groups: Membership, steps: readonly Step[]): ReadonlySet<string> {
  return new Set(steps.flatMap(({ node }) => (node === null ? [] : [node, ...(groups.get(node) ?? [])])));
}

/** The violation that the causal trace explains. */
function mainViolation(violations: readonly Violation[]): Violation | undefined {
  return violations.find(({ operations }) => operations.length > 0) ?? violations[0];
}

type AskEvent = Extract<TraceEvent, { readonly command: TracedCommand }>;
type Asked = Pick<CausalTraceInput, "events" | "operations">;

function askedFor(indices: readonly number[], { events, operations }: Asked): readonly TracedOperation[] {
  return indices.flatMap((index) => {
    const pair = operations[index];
    if (pair === undefined) return [];
    const next = operations.find(({ call }, at) => at > index && call.thread === pair.call.thread);
    const asks = attemptsOf(pair, events, next?.call.time ?? Number.POSITIVE_INFINITY);
    return [{ pair, asks, commands: asks.map(({ command }) => command) }];
  });
}

/** The names of the violation's requests, as messages and logs have them. */
export function requestsOf(input: Asked & Pick<CausalTraceInput, "violations">): ReadonlySet<string> {
  const traced = askedFor(mainViolation(input.violations)?.operations ?? [], input);
  return new Set(traced.flatMap(({ commands }) => commands.flatMap(({ request }) => request ?? [])));
}

/** When the last fault was over. */
function endOfLastFault(faults: readonly FaultRecord[]): number {
  return Math.max(0, ...faults.map(({ healRequestedNs, confirmedOffNs }) => confirmedOffNs ?? healRequestedNs ?? 0));
}

/** The attempts of one operation. Its thread began the next operation at `nextNs`. */
function attemptsOf({ call, end }: Pair, events: readonly TraceEvent[], nextNs: number): readonly AskEvent[] {
  const untilNs = end?.time ?? nextNs;
  const asks: AskEvent[] = [];
  for (const event of events) {
    if (event.time_ns > untilNs) break;
    // The recorder sets an event's time a few nanoseconds later where two coincide.
    if (event.what !== "ask" || event.thread !== call.thread || event.time_ns < call.time - 1000) continue;
    if (event.command.request !== null && event.command.key === call.key) asks.push(event);
  }
  return asks;
}

/** These breaches affect only one answer, so they explain nothing about other requests. */
const ofOneAnswer: readonly Breach["rule"][] = ["answered without the log", "answered without a quorum"];

/**
 * Chooses the breaches for the causal trace, at most one for each rule.
 * It prefers those about the culprit, then about the violation, then about diverged entries.
 */
function related(
  breaches: readonly Breach[],
  subjects: readonly TracedCommand[],
  culprit: readonly TracedCommand[],
): readonly Breach[] {
  const concerns = (breach: Breach, commands: readonly TracedCommand[]): boolean =>
    breach.commands.some((command) => commands.some((one) => sameRequest(one, command)));
  const about = breaches.filter((breach) => concerns(breach, subjects));
  const rules = new Set(breaches.map(({ rule }) => rule));
  const diverged = breaches.find(({ rule }) => rule === "decided two different commands");
  const picked = [...rules].flatMap((rule): Breach[] => {
    const same = breaches.filter((breach) => breach.rule === rule);
    const first = about.length > 0 && ofOneAnswer.includes(rule) ? undefined : same[0];
    const best =
      same.find((breach) => concerns(breach, culprit)) ??
      same.find((breach) => about.includes(breach)) ??
      same.find((breach) => diverged !== undefined && concerns(breach, diverged.commands)) ??
      first;
    return best === undefined ? [] : [best];
  });
  const sorted = picked.toSorted((a, b) => a.timeNs - b.timeNs);
  // Breaches after the logs have diverged are only consequences.
  const last: Breach["rule"][] = ["decided two different commands"];
  if (about.length === 0) last.push("an invariant");
  const parted = sorted.findIndex(({ rule }) => last.includes(rule));
  if (parted !== -1) return sorted.slice(0, parted + 1);
  if (subjects.length === 0 || about.length === 0) return sorted.slice(0, 3);
  const lastAbout = sorted.findLastIndex((breach) => about.includes(breach));
  return sorted.slice(0, lastAbout + 1);
}

interface TracedOperation {
  readonly pair: Pair;
  readonly asks: readonly AskEvent[];
  readonly commands: readonly TracedCommand[];
}

function clientSteps(traced: readonly TracedOperation[], events: readonly TraceEvent[]): readonly Step[] {
  const steps: Step[] = [];
  const replicas = new Replicas();
  /** By client, node and attempt id: the operation that waits for the answer. */
  const waiting = new Map<string, TracedOperation | undefined>();
  const ordered = new Set<TracedCommand>();
  for (const event of events) {
    replicas.follow(event);
    const { node, time_ns: timeNs } = event;
    if (node === null) continue;
    if (event.what === "state" && event.state.role === "leader") {
      const { log } = replicas.of(node);
      for (const { commands } of traced) {
        const [command] = commands;
        if (command === undefined || ordered.has(command)) continue;
        const place = log.findIndex((entry) => entry !== null && sameRequest(entry, command));
        if (place === -1 || place >= event.state.decided) continue;
        ordered.add(command);
        const text = `${node}, the leader, has “${command.text}” decided as entry ${place + 1} of the log.`;
        steps.push(step(timeNs, node, text));
      }
    }
    if (event.what !== "ask" && event.what !== "answered") continue;
    const name = `${event.thread} ${node} ${event.command.id ?? ""}`;
    const own = event.what === "ask" ? traced.find(({ asks }) => asks.includes(event)) : waiting.get(name);
    waiting.set(name, own);
    const command = own?.commands[0];
    if (own === undefined || command === undefined) continue;
    const { process, thread } = own.pair.call;
    const client = process === thread ? `Client ${thread}` : `Client ${thread} (process ${process})`;
    if (event.what === "ask" && event !== own.asks[0]) continue;
    const text =
      event.what === "ask"
        ? `${client} asks ${node}: “${command.text}”.`
        : `${client} has its answer to “${command.text}”: ${event.command.text}.`;
    steps.push({ timeNs, node, kind: "client", text, messages: [], thread });
  }
  return steps;
}

/** A write spreads for about this long. */
const spreadingNs = 1e9;
const maxLosses = 2;

/** The first messages that never arrived, after the violation's first request. Those to its last node come first. */
function lostSteps(traced: readonly TracedOperation[], events: readonly TraceEvent[]): readonly Step[] {
  const first = traced[0]?.pair.call;
  const last = traced.at(-1)?.pair.call;
  if (first === undefined) return [];
  const lost = events
    .filter((event) => event.what === "send")
    .filter(({ fate, time_ns: ns }) => fate !== "sent" && ns >= first.time && ns <= first.time + spreadingNs);
  const toLast = lost.filter(({ to }) => to === last?.node);
  return (toLast.length > 0 ? toLast : lost)
    .slice(0, maxLosses)
    .map(({ time_ns: ns, node, to, id, fate, message }) =>
      step(ns, node, `${node} sends ${to} “${message.text}”, which does not arrive (${fate}).`, [id]),
    );
}

/** The elections within a time span. */
function leaderSteps(events: readonly TraceEvent[], fromNs: number, toNs: number): readonly Step[] {
  const leading = new Map<string, string>();
  return events.flatMap((event): Step[] => {
    if (event.what !== "state" || event.node === null || event.time_ns > toNs) return [];
    const { role, phase, promised } = event.state;
    if (role !== "leader" || phase !== "accept" || leading.get(event.node) === promised) return [];
    leading.set(event.node, promised);
    return event.time_ns < fromNs ? [] : [electionStep(event.time_ns, event.node, promised)];
  });
}

/** The latest faults that were active in a time span. */
function faultSteps(faults: readonly FaultRecord[], fromNs: number, toNs: number, max = maxFaults): readonly Step[] {
  const acting = faults.flatMap((record) => {
    const onNs = record.confirmedOnNs ?? record.requestedNs;
    const offNs = record.healRequestedNs ?? record.confirmedOffNs ?? Number.POSITIVE_INFINITY;
    return record.state === "skipped" || onNs > toNs || offNs < fromNs - justBeforeNs ? [] : [{ record, onNs, offNs }];
  });
  return acting.slice(-max).flatMap(({ record, onNs, offNs }): Step[] => {
    const { begins, ends } = record;
    const at = { node: null, kind: "fault", messages: [] } as const;
    const steps: Step[] = [{ ...at, timeNs: onNs, text: `Fault: ${begins}.` }];
    return offNs > toNs ? steps : [...steps, { ...at, timeNs: offNs, text: `${ends}.` }];
  });
}

function unique(steps: readonly Step[]): readonly Step[] {
  const seen = new Set<string>();
  /** A breach replaces the plain step about the same decision. */
  const saidBetter = ({ kind, timeNs, node, decides }: Step): boolean =>
    kind === "step" &&
    decides !== undefined &&
    steps.some((one) => one.kind === "wrong" && one.timeNs === timeNs && one.node === node && one.decides === decides);
  return steps
    .filter((step) => !saidBetter(step))
    .filter(({ text, timeNs }) => !seen.has(`${timeNs} ${text}`) && seen.add(`${timeNs} ${text}`))
    .toSorted((a, b) => a.timeNs - b.timeNs);
}

/** A causal trace that is too long keeps the first of these kinds. */
const rank: readonly Step["kind"][] = ["wrong", "client", "step", "fault", "log"];
