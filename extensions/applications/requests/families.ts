// Draws the faults that hit the requests between the services of an application.
import {
  calledAmong,
  connectionFaults,
  inTurn,
  serviceConnectionFault,
  single,
  type Sequence,
  type TrialContext,
} from "../../../nemesis/index.js";

const errorAnswersMs = 1_000;

/**
 * The four faults of connections take turns, and in every third round the silence is long. Error answers come before every second
 * one, so that even a short trial has them.
 */
export function brokenServiceConnections(context: TrialContext): readonly Sequence[] {
  const kind = inTurn(connectionFaults, context);
  const called = calledAmong(context.group.members, context.limits);
  if (kind === undefined || called.length === 0) return [];

  const round = Math.floor(context.turn / connectionFaults.length);
  const target = { by: "name", nodes: called } as const;
  const errors = single({ kind: "error-answers", of: "services", for_ms: errorAnswersMs, target });
  const broken = single(serviceConnectionFault(kind, called, round % 3 === 0));
  return context.turn % 2 === 1 ? [errors, broken] : [broken];
}

/** A kill reaches only one kind of request, so a draw has several. */
const maxKillsPerDraw = 3;

/** Kills some of the nodes that call others, one after the other, and each just after an answer. */
export function killedCallers({ limits: { callingLinks = [] }, group, random }: TrialContext): readonly Sequence[] {
  const callers = group.members.filter((node) => callingLinks.some(({ from }) => from === node));
  const victims = random.shuffle(callers).slice(0, maxKillsPerDraw);
  return victims.map((victim) => single({ kind: "kill-caller", for_ms: 1, target: { by: "name", nodes: [victim] } }));
}
