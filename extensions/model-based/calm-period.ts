// Says which nodes owe their answers while no fault is on, and how soon.
import { servingOf, type NodeName } from "../../cluster/index.js";
import type { CheckContext, RunContext, WaitClock } from "../../run/index.js";

/** The time after a trial, or after the final heal. */
export interface CalmPeriod {
  /** The servers that must answer now. There is at least one. */
  readonly nodes: readonly NodeName[];
  /** Whether one of them still must. The statuses may show only later that the trial has removed it from its group. */
  readonly mustStillServe: (node: NodeName) => boolean;
  /** Whether each of them serves reads, and not only the leader. */
  readonly eachNodeServes: boolean;
  /** The recovery bound, or null if the system need not have recovered. */
  readonly boundMs: number | null;
  /** For how long an incomplete audit is repeated. */
  readonly repeatAuditsForMs: number;
  readonly clock: WaitClock;
  /** Aborts when the period is over. */
  readonly signal: AbortSignal;
}

/** An incomplete audit is repeated for this many election timeouts. */
const electionsForAudit = 4;

/** `checks` is null in a run without trials. */
export function calmPeriodOf(run: RunContext, checks: CheckContext | null, signal: AbortSignal): CalmPeriod {
  const { test, cluster, runtime } = run;
  const { servers, clientsRoute, onlyLeaderServes } = servingOf(test.system, cluster.nodes);
  const { aftermath, watch } = checks ?? {};

  // An object may depend on a node that is down or damaged, so it owes its answers only while all members are fit.
  const members = watch?.groups().flatMap((group) => group.members) ?? [];
  const fitMembers = aftermath?.groupsThatMustCatchUp().flatMap((group) => group.members) ?? [];
  const mustHaveRecovered = test.system.guaranteesRecovery !== false && fitMembers.length === members.length;

  const fitServers = () => aftermath?.serversThatMustServe(servers, cluster.nodes) ?? servers;
  return {
    nodes: fitServers(),
    mustStillServe: (node) => fitServers().includes(node),
    eachNodeServes: !onlyLeaderServes && !clientsRoute,
    boundMs: mustHaveRecovered ? test.plan.recovery_bound_ms : null,
    repeatAuditsForMs: mustHaveRecovered ? electionsForAudit * test.system.timing.electionTimeoutMs : 0,
    // The clock of the checks stands still while the cluster is frozen.
    clock: checks?.runtime ?? runtime,
    signal,
  };
}
