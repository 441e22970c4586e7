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

/** The four faults take turns, and in every third round the silence is long. */
export function brokenServiceConnections(context: TrialContext): readonly Sequence[] {
  const kind = inTurn(connectionFaults, context);
  const called = calledAmong(context.group.members, context.limits);
  if (kind === undefined || called.length === 0) return [];

  const round = Math.floor(context.turn / connectionFaults.length);
  return [single(serviceConnectionFault(kind, called, round % 3 === 0))];
}

/** A kill reaches only one kind of request, so a draw has several. */
const maxKillsPerDraw = 3;

/** Kills some of the nodes that call others, one after the other, and each just after an answer. */
export function killedCallers({ limits: { callingLinks = [] }, group, random }: TrialContext): readonly Sequence[] {
  const callers = group.members.filter((node) => callingLinks.some(({ from }) => from === node));
  const victims = random.shuffle(callers).slice(0, maxKillsPerDraw);
  return victims.map((victim) => single({ kind: "kill-caller", for_ms: 1, target: { by: "name", nodes: [victim] } }));
}
