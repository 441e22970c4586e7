// The families of the faults that only Kubernetes has (docs/kubernetes.md#faults).
//
// Their times are those of Kubernetes, and do not scale with the system's elections. A lease in the API server usually
// lasts 15 to 30 s, and a silent machine counts as ready for 40 to 50 s. An operator's own time-outs come on top. So
// the long faults end by what Minos observes, and then linger while clients write on both sides:
//
//   the leader's machine   |-------------------------- cut off ---------------------------|
//   Kubernetes                                     ^ calls the machine not ready
//   the other nodes                                          ^ a new leader serves |linger|
import type { PlatformService } from "../pods/part.js";
import {
  canInject,
  hasAppointedLeader,
  inTurn,
  logUniform,
  newSequence,
  single,
  type Family,
  type Sequence,
  type Step,
  type Target,
  type TrialContext,
} from "../../../nemesis/index.js";

/** The longest wait for Kubernetes and the system to react to the loss of a machine. */
const maxMachineLossMs = 120_000;
/** The longest wait for a failover that needs no verdict on a machine. It outlasts the usual leases. */
const maxFailoverMs = 45_000;
/** Nodes that elect their leader mostly do not need the API server. If they do, its usual lease of 15 s is over by then. */
const maxElectionMs = 20_000;
/** A further fault joins a cut after this time, in which the cut is confirmed. */
const joinsAfterMs = 2_000;

/** Clients need some seconds to give up their old connections, and to reach both leaders. */
const drawLingerMs = ({ random }: TrialContext): number => random.integer(8_000, 15_000);

const withinLoad = (lengthMs: number, { limits }: TrialContext): number => Math.min(limits.timeLimitMs, lengthMs);

/** The steps make sense only together, so a cluster that lacks one of them gets none. */
const together = (steps: readonly Step[], { limits }: TrialContext): readonly Sequence[] =>
  steps.every((step) => canInject(step, limits)) ? [{ exact: true, steps }] : [];

const named = (role: string): Target => ({ by: "name", nodes: [role] });

/** The role of the leader, or now and then that of a follower. */
function drawVictim(context: TrialContext, followerChance: number): string {
  const [leader = "", follower = leader] = newSequence(context).roles;
  return context.random.chance(followerChance) ? follower : leader;
}

/** Deletes a pod, evicts one, and replaces them all, in turn. */
function replacedPods(context: TrialContext): readonly Sequence[] {
  const how = inTurn(["delete", "evict", "roll"] as const, context) ?? "delete";
  const target = { by: context.random.chance(0.7) ? "leader" : "follower", group: context.group.group } as const;

  const fault = how === "roll" ? { kind: "rolling-restart", target } : { kind: "delete-pod", target, how };
  return [single({ ...fault, for_ms: 1 })];
}

/** A program seldom asks DNS while its connections last, so a cut from DNS mostly comes with a reason to connect again. */
const cuts: readonly { readonly from: PlatformService; readonly along?: "partition" | "restart" }[] = [
  { from: "api-server" },
  { from: "dns", along: "restart" },
  { from: "api-server", along: "partition" },
  { from: "dns", along: "partition" },
  { from: "api-server", along: "restart" },
  { from: "dns" },
];

/** Cuts a node off from the API server or from DNS. It may also lose its peers, or have to start without the service. */
function cutOffPods(context: TrialContext): readonly Sequence[] {
  const { from = "api-server", along } = inTurn(cuts, context) ?? {};
  const builder = newSequence(context);
  const victim = drawVictim(context, 0.2);
  const target = named(victim);

  const hasLeader = context.limits.system.electsLeaders !== false && builder.roles.length > 1;
  const mayLoseLease = hasLeader && victim === builder.roles[0] && from === "api-server" && along !== "restart";
  const { leaseMs = 0 } = context.limits.system.timing;
  const limitMs = Math.max(2 * leaseMs, hasAppointedLeader(context.limits) ? maxFailoverMs : maxElectionMs);
  const times = mayLoseLease
    ? ({ for_ms: withinLoad(limitMs, context), until: "first-write", linger_ms: drawLingerMs(context) } as const)
    : { for_ms: withinLoad(context.random.integer(8_000, 15_000), context) };

  const steps: Step[] = [{ kind: "cut-off", target, from, ...times }];
  const briefly = { start_ms: joinsAfterMs, for_ms: withinLoad(joinsAfterMs, context) };
  if (along === "restart") steps.push({ kind: "restart", how: "kill", target, ...briefly });
  if (along === "partition" && from === "dns") steps.push({ ...builder.outageStep("reset", victim), ...briefly });
  if (along === "partition" && from === "api-server") steps.push({ ...builder.outageStep("drop", victim), ...times });
  return together(steps, context);
}

/** Cuts a machine off until Kubernetes and the system have reacted. Such trials are few, so nearly all hit the leader. */
function lostMachine(context: TrialContext): readonly Sequence[] {
  const target = named(drawVictim(context, 0.1));
  const times = { for_ms: maxMachineLossMs, until: "machine-missed", linger_ms: drawLingerMs(context) } as const;
  return together([{ kind: "isolate-machine", target, ...times }], context);
}

/**
 * Kills the leader, and then the operator: when the nodes show the failover, or at a drawn time before they do. The
 * leader stays down until it is replaced, because the operator could otherwise just wait for it.
 */
function killedOperator(context: TrialContext): readonly Sequence[] {
  const { limits, group, random } = context;
  if (limits.system.electsLeaders === false || group.members.length < 2) return [];

  const leader = { by: "leader", group: group.group } as const;
  // A restarted operator first waits for its own lease to expire, so the failover gets twice the usual time.
  const outage = { for_ms: withinLoad(2 * maxFailoverMs, context), until: "new-leader" } as const;
  const moment = inTurn(
    [{ when: "election" } as const, { start_ms: Math.ceil(logUniform(random, 500, 5_000)) }],
    context,
  );
  const steps: readonly Step[] = [
    { kind: "kill", target: leader, ...outage },
    { kind: "kill-operator", target: { by: "all" }, ...moment, for_ms: withinLoad(5_000, context) },
  ];
  return together(steps, context);
}

/** Kubernetes acts at its own times, which no burst around a step would meet. So these families need a steady load. */
const ofPods = { needsPlatform: true, favouriteOf: ["platform"], needsSteadyLoad: true } as const;

export const families: readonly Family[] = [
  { name: "lost-machines", weight: 16, ...ofPods, needsConsent: true, draw: lostMachine },
  { name: "killed-operators", weight: 16, ...ofPods, needsConsent: true, draw: killedOperator },
  { name: "replaced-pods", weight: 12, ...ofPods, draw: replacedPods },
  { name: "cut-off-pods", weight: 10, ...ofPods, draw: cutOffPods },
];
