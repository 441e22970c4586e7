// The families in which one call to a node's disk fails (docs/faults.md#errors-of-the-disk).
//
// The node may end at the error. If it goes on, it acknowledges several writes and is then restarted on a healthy disk,
// because its memory hides what its files lack. Its peers hide that too, so the group is then made to rely on that node,
// or gets another leader. The errors also aim at rare work, whose handling of errors has hardly ever run: a start, an
// admin action, a catch-up, and the truncation of a deposed leader's log.
import { needsLeader } from "../../cluster/index.js";
import { itemAt } from "../../history/index.js";
import type { BuiltInFault, Target } from "../faults/index.js";
import { diskFillsUp } from "../faults/points/failure-modes.js";
import { minStepMs, type Sequence } from "../trial.js";
import { logUniform } from "./common/distributions.js";
import { hasMinority, inTurn, newSequence, single, type TrialContext } from "./common/family.js";
import { cutStep } from "./common/sequence-builder.js";
import { fromMs, linksAround, named, stretchByLinks } from "./interruptions.js";
import { survivesRestart } from "./restarts.js";
import { canLoseEachLeader, stretchFirstMs } from "./transitions.js";

export type CrashPointFault = Extract<BuiltInFault, { readonly kind: "crash-point" }>;
type DiskError = Partial<CrashPointFault>;

/** The node lives on for at least this long after the error. */
const liveMs = 200;
/** A minority is down for this long before the error, and so cannot repair what the node loses. */
const behindMs = 100;
/** The longest wait for a new leader, or for the writes that a node is to miss, in elections. */
const maxElections = 3;
/** Up to this many reads of a start pass before one fails. The number wraps around if the start makes fewer. */
const maxSkippedReads = 200;

const faultOf = (target: Target, error: DiskError): CrashPointFault => ({
  kind: "crash-point",
  target,
  how: "EIO",
  live_ms: liveMs,
  ...error,
});

/** The sequence of one error, after which the node starts again at once. */
const errorAt = (target: Target, error: DiskError): Sequence => single({ ...faultOf(target, error), for_ms: 1 });

/** Fails a change of a file. A failed sync drops its bytes if a power cut follows, and otherwise keeps them. */
export function failedChange(context: TrialContext): readonly Sequence[] {
  const { random } = context;
  const variants = [
    () => exposed(context, { point: "write *" }),
    () => exposed(context, { point: "sync *", power_cut: true }),
    () => exposed(context, { how: "short-ENOSPC", point: "write *" }),
    () => atDeposedLeader(context, { point: random.pick(["truncate *", "truncate *", "unlink *", "write *"]) }),
    () => exposed(context, { point: "sync *" }),
    () => exposed(context, { how: "short", point: "write *" }),
    () => errorDuringAdminAction(context),
    // Without a point, the error goes to a change that has had none, such as one of a compaction.
    () => exposed(context, { how: "ENOSPC" }),
    () => atDeposedLeader(context, { point: "truncate *" }),
    () => exposed(context, {}),
    () => exposed(context, { how: "ENOSPC", point: "write *" }),
  ];
  const sequences = inTurn(variants, context)?.() ?? [];

  // What half a record does depends on where it ends, and on a single node another try is cheap. It comes first, so
  // that it also meets the process that has created the files.
  if (context.group.members.length > 1 || sequences.length === 0) return sequences;
  return [...exposed(context, diskFillsUp), ...sequences];
}

/** Fails a read, an open or a listing. Each second turn is during a start, where every store reads. */
export function failedRead(context: TrialContext): readonly Sequence[] {
  const { random } = context;
  if (context.turn % 2 === 0) {
    // A single node is back within moments, and hides no loss. So it gets several tries.
    const points = ["read *", "read *", "read *", "open *"];
    const tried = context.group.members.length === 1 ? points : [random.pick(points)];
    return tried.flatMap((point) => duringStart(context, point));
  }

  const variants = [
    () => duringStart(context, "list *"),
    () => atSourceOfCatchUp(context, { point: "open *" }),
    () => errorDuringAdminAction(context, "open *"),
    () => exposed(context, { point: random.pick(["read *", "open *"]) }),
    () => errorDuringAdminAction(context, "read *"),
  ];
  return inTurn(variants, { turn: Math.floor(context.turn / 2) })?.() ?? [];
}

function duringStart(context: TrialContext, point: string): readonly Sequence[] {
  const { random } = context;
  // Early calls are likelier, and the shift keeps the very first one from taking too large a share.
  const skip = Math.floor(logUniform(random, 3, maxSkippedReads)) - 3;
  const stop = random.pick(["kill", "terminate"] as const);
  return exposed(context, { point, starting: true, skip, stop });
}

/** The errors of `failedRead` that meet a start, without any other fault. */
export const failedReadOfStart = (context: TrialContext): readonly Sequence[] =>
  failedRead(context).filter(({ steps }) => steps.every((step) => "starting" in step));

/** An error, after which the group either has to rely on that node alone, or gets another leader. */
function exposed(context: TrialContext, error: DiskError): readonly Sequence[] {
  const { limits, group, random } = context;
  const role = error.starting === true ? "follower" : random.pick(["leader", "follower"] as const);
  const target: Target = { by: role, group: group.group };
  if (!hasMinority(context)) return [errorAt(target, error)];
  if (random.chance(0.5) && survivesRestart(limits.system, "kill"))
    return [errorAt(target, { ...error, behind_ms: behindMs })];
  if (limits.system.electsLeaders === false) return [errorAt(target, error)];

  const sequence = newSequence(context);
  const leader = itemAt(sequence.roles, 0);
  sequence.add(0, maxElections, { ...sequence.outageStep("kill", leader), until: "new-leader" });
  return [errorAt(target, error), ...sequence.finish()];
}

/** An error during one of the system's admin actions. Without a `point`, a change of a file fails. */
export function errorDuringAdminAction({ limits, group, random }: TrialContext, point?: string): readonly Sequence[] {
  // Only a node that has just been restarted shows its reads, and such a node does not lead.
  const actions = (limits.adminActions ?? []).filter(({ on }) => point !== "read *" || !needsLeader[on]);
  if (actions.length === 0) return [];

  const { name, on } = random.pick(actions);
  // A follower may pass a backup on to the leader, which then opens the files.
  const target: Target = { by: needsLeader[on] || point === "open *" ? "leader" : "follower", group: group.group };
  const error = point === undefined ? { how: random.pick(["EIO", "ENOSPC"] as const) } : { point };
  return [errorAt(target, { ...error, operation: name })];
}

/** The leader is cut off with writes that it cannot commit. The error meets it when it returns, and must drop them. */
const atDeposedLeader = (context: TrialContext, error: DiskError): readonly Sequence[] =>
  whenNodeReturns(context, "leader", error);

/** A follower misses writes. The error meets the leader when it looks for them in its files. */
const atSourceOfCatchUp = (context: TrialContext, error: DiskError): readonly Sequence[] =>
  whenNodeReturns(context, "follower", error);

/** Cuts a node off, and gives the first leader an error during that node's catch-up. Slow links leave time for that. */
function whenNodeReturns(context: TrialContext, absent: "leader" | "follower", error: DiskError): readonly Sequence[] {
  if (!canLoseEachLeader(context)) return [];
  const sequence = newSequence(context);
  const [leader = "", follower = ""] = sequence.roles;
  const links = linksAround(sequence, absent === "leader" ? leader : follower);
  const startAt = fromMs(sequence, stretchFirstMs);
  const missedWrites = { until: "writes", write_count: context.random.integer(40, 200) } as const;
  const end = absent === "leader" ? ({ until: "first-write" } as const) : missedWrites;

  stretchByLinks(sequence, links, startAt + maxElections);
  sequence.add(startAt, maxElections, { ...cutStep(links, "reset"), ...end, linger_ms: minStepMs });
  sequence.add(startAt + 0.1, 0.2, { ...faultOf(named(leader), error), when: "catch-up" });
  return sequence.finish();
}
