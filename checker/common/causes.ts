// The closed list of what can make a verdict unknown, with who must act on each cause, and how.
//
// A reason for an unknown verdict has a precise `cause`, such as "no-contention", and a coarse `code`, such as "weak".
// Code decides by values like these, and never by the wording of a message. docs/verdict.md lists the table for users.
import type { UnknownReason } from "./verdict.js";

/**
 * Who must act on an unknown verdict:
 *
 * - `machine`: the machine was too busy, too full or disturbed. The same test may well pass on the next try.
 * - `setup`: the test's client, load, faults or options cannot show what the run needs.
 * - `system`: the system under test behaved suspiciously, although not certainly enough for a violation.
 */
export type Owner = "machine" | "setup" | "system";

/** One row of `causes`. */
interface CauseRow {
  readonly owner: Owner;
  /** A reason with this cause gets this code, unless it is given another one. */
  readonly code: UnknownReason["code"];
  readonly meaning: string;
  readonly advice: string;
}

/**
 * Every cause, with its owner, its default code, its meaning and its advice.
 *
 * The order of the rows matters. A cause stands above every cause that can be its consequence, and a verdict lists its
 * reasons in this order, except that it may move one to the front (`withDecisiveFirst` in strength/diagnosis.ts). Few rows advise a longer run: most minimums that a run must reach (strength/requirements.ts)
 * grow with the time limit, so a longer run would miss them again.
 */
export const causes = {
  "needs-normal-speed": {
    owner: "setup",
    code: "infrastructure",
    meaning: "the system ran faster than normal, which alone may explain what looks like a bug",
    advice: "repeat the run with --speed 1: if the system fails there too, that counts",
  },
  "test-failed": {
    owner: "machine",
    code: "infrastructure",
    meaning: "a part of the test itself failed, such as a proxy",
    advice: "minos doctor shows which part of the test does not work on this machine; then run it again",
  },
  "disk-full": {
    owner: "machine",
    code: "infrastructure",
    meaning: "a disk of a node lacked space or inodes, although no fault had filled it",
    advice: "make room on that disk: df -h and df -i show what it lacks, and docker system df what the engine keeps",
  },
  "out-of-memory": {
    owner: "machine",
    code: "infrastructure",
    meaning: "a node ended for lack of memory",
    advice:
      "raise the node's memory limit, or free memory on this machine; if the node needs more and more, it has a leak",
  },
  "killed-from-outside": {
    owner: "machine",
    code: "infrastructure",
    meaning: "a node ended by a signal that Minos did not send",
    advice:
      "find out who sent the signal: dmesg shows the kernel's OOM killer, and docker events another client of the engine",
  },
  "call-interrupted": {
    owner: "setup",
    code: "infrastructure",
    meaning: "a node ended after a signal had interrupted a call behind the interceptor, which no local disk does",
    advice:
      "give the node's signal handlers SA_RESTART, or test it without crash points, as `--nemesis kill,power-cut` does",
  },
  "boot-not-reset": {
    owner: "setup",
    code: "infrastructure",
    meaning:
      "after a power cut, a node may have read a boot id, a boot time or shared memory that Minos could not reset",
    advice:
      "let Minos reset that state (docs/reboots.md#what-the-node-sees-of-the-reboot); if the violation needs no " +
      "power cut, `--nemesis kill` shows it too",
  },
  "network-not-reset": {
    owner: "setup",
    code: "infrastructure",
    meaning: "a node failed after a restart, and Minos had not been able to reset its sockets or its network settings",
    advice:
      "if the message names a socket, let the node set SO_REUSEADDR; docs/reboots.md#what-a-restart-resets says " +
      "what Minos needs for a reset",
  },
  "not-simulated": {
    owner: "setup",
    code: "not-applicable",
    meaning: "a program needs something that virtual time does not simulate, or it never waits",
    advice: "test it in real time: minos maelstrom --program FILE",
  },
  "cut-short": {
    owner: "machine",
    code: "interrupted",
    meaning: "a signal or an error ended the run early",
    advice: "remove what cut the run short, and let it run to its end",
  },
  "may-be-a-job": {
    owner: "setup",
    code: "node-ended",
    meaning: "a node that was never seen to listen on a port ended with code 0",
    advice: "if it is a job, list it in `x-minos.exclude`; if it is a server, minos logs shows why it ended",
  },
  "may-be-caught": {
    owner: "system",
    code: "node-ended",
    meaning: "a node logged a panic, and one of its processes ended that may have been a helper",
    advice: "read the node's log at that time; if the line means a crash, list it in the system's crash patterns",
  },
  "may-exit-by-design": {
    owner: "system",
    code: "node-ended",
    meaning: "a node with a restart policy ended with a code during a fault",
    advice:
      "if it ends by design and relies on its restart policy, list it in `x-minos.may_exit`; else remove the policy, and the exit counts as a crash",
  },
  "recovery-not-promised": {
    owner: "setup",
    code: "not-settled",
    meaning: "the system did not recover from a fault after which it may need an operator or a restart",
    advice: "leave that fault out of --nemesis, or let a restart of the node follow it",
  },
  "node-not-back": {
    owner: "system",
    code: "not-settled",
    meaning: "a node was started again or logged a panic, and never served afterwards",
    advice: "minos logs shows why that node did not come back; if it only needs more time, raise --recovery-bound",
  },
  "stopped-working": {
    owner: "system",
    code: "not-settled",
    meaning: "a function or a node worked at first, and failed at the end although no fault was active",
    advice:
      "minos logs --errors shows why the system no longer serves; if it only needs more time, raise --recovery-bound",
  },
  "client-broke-contract": {
    owner: "setup",
    code: "malformed",
    meaning: "the client throws, gives no answer, or answers something else than an outcome",
    advice:
      "correct the client: it must answer each operation with an outcome, within its time-out (a command: " +
      "docs/clients.md; a module: docs/system-module.md); minos check-system tests that",
  },
  "answered-while-down": {
    owner: "setup",
    code: "infrastructure",
    meaning: "the clients got answers from a node that was down, so they talk to something else",
    advice:
      "let the client dial the address that Minos gives it for its node, and not localhost, another node or a store of " +
      'its own; if its library fails over by itself, declare that with `"routes": true` in its answer to describe, or ' +
      "`clientsRoute` in a module; list the functions that it answers from a cache under `buffered`",
  },
  "checker-failed": {
    owner: "setup",
    code: "checker-threw",
    meaning: "a checker threw, or returned no result",
    advice: "correct the checker, if it is yours; else keep the run's folder and report this as a bug of Minos",
  },
  "answers-malformed": {
    owner: "setup",
    code: "malformed",
    meaning: "operations or answers do not have the form that the model needs",
    advice:
      "let the client and the workload use the forms of the model (docs/models.md), if they are yours; " +
      "else report a bug of Minos",
  },
  "model-does-not-fit": {
    owner: "setup",
    code: "not-applicable",
    meaning: "the model cannot decide such a history",
    advice: "choose a workload whose model fits the system",
  },
  "runner-starved": {
    owner: "machine",
    code: "starved",
    meaning: "Minos itself waited too long for a processor",
    advice: "give Minos a free processor: end what else keeps this machine busy, or lower --rate",
  },
  "nodes-starved": {
    owner: "machine",
    code: "starved",
    meaning: "nodes waited so long for a processor that their delays prove nothing",
    advice:
      "give the nodes more processor time: end what else keeps this machine busy, raise their quota or their " +
      "priority, or run fewer nodes",
  },
  "runner-busy": {
    owner: "setup",
    code: "weak",
    meaning: "Minos itself could not keep up with the rate, so many operations were never sent",
    advice: "use --rate max, which sends as much as Minos and the system can; or lower --rate",
  },
  "no-quorum": {
    owner: "setup",
    code: "weak",
    meaning: "the faults left the clients without a quorum for nearly the whole run",
    advice: "give the system time to serve between the faults: use fewer or shorter ones, or raise --time-limit",
  },
  "operations-time-out": {
    owner: "setup",
    code: "weak",
    meaning: "most operations timed out",
    advice:
      "if the system is only slow, raise --operation-timeout or lower --rate; else minos logs --errors shows " +
      "why operations time out",
  },
  "operations-fail": {
    owner: "setup",
    code: "weak",
    meaning: "most operations ended with an error",
    advice:
      "remove the cause of that error, in the client or in the system's set-up; minos logs --errors shows " +
      "what the nodes say",
  },
  "no-write": {
    owner: "setup",
    code: "vacuous",
    meaning: "the faults waited for the first acknowledged write, and none came",
    advice:
      "remove the cause of that error, in the client or in the system's set-up; if the system only needs more time " +
      "before it takes writes, raise --recovery-bound",
  },
  "relay-bypassed": {
    owner: "setup",
    code: "vacuous",
    meaning: "the clients did not talk through the relays of the faults",
    advice:
      "let the client dial only the addresses that it is given, with its library's discovery of other nodes turned off " +
      "(docs/client-libraries.md#the-faults); or use other faults",
  },
  "links-unused": {
    owner: "setup",
    code: "vacuous",
    meaning: "the nodes sent nothing over the links that the faults targeted",
    advice:
      "the nodes of a module seem to bypass the proxies of Minos: let each dial the `peers` that `launch` is given, and no " +
      "address that another node tells it (docs/system-module.md#addresses-and-ports); if they do not talk to " +
      "each other, use --nemesis kill,pause",
  },
  "no-leader-known": {
    owner: "setup",
    code: "vacuous",
    meaning: "a fault aimed at a leader, and the nodes agreed on none",
    advice:
      "let `status` name the same leader on all members of a group; if the system has none, set " +
      "`electsLeaders: false` in its module, or take `status` out of the functions of a client command",
  },
  "old-version": {
    owner: "setup",
    code: "vacuous",
    meaning: "a node did not name the new version after its upgrade",
    advice:
      "let the `launch` of `upgradeTo` start the new program, and `runningVersion` return the same version " +
      "(docs/upgrades.md); minos logs shows whether the node came back",
  },
  "fault-not-ended": {
    owner: "system",
    code: "vacuous",
    meaning:
      "a node was not ready after a fault, or the system did not complete a change of its members or its version",
    advice:
      "minos logs shows why a node did not come back; if it only needs more time, raise `x-minos.boot_timeout` " +
      "in a compose file, or `timing.bootTimeoutMs` in a module",
  },
  "not-settled": {
    owner: "system",
    code: "not-settled",
    meaning: "the system had not recovered when the run ended",
    advice: "give the system more time to recover: --recovery-bound 1m; minos logs --errors shows what delayed it",
  },
  "fault-unconfirmed": {
    owner: "setup",
    code: "vacuous",
    meaning: "a fault, or the heal of a fault, showed no effect at its target",
    advice:
      "the report shows what Minos saw in place of the fault's effect; minos check-system tests which faults " +
      "work on a system; leave the others out of --nemesis",
  },
  "fault-not-begun": {
    owner: "setup",
    code: "vacuous",
    meaning: "a fault found no target, or did not begin",
    advice: "aim the fault at nodes or links that exist and are up at its time, or leave it out of the schedule",
  },
  "function-fails": {
    owner: "setup",
    code: "vacuous",
    meaning: "one function of the workload never succeeded, or never had an effect",
    advice: "correct that function in the client or in the system, or choose a workload without it",
  },
  "faults-tested-nothing": {
    owner: "setup",
    code: "vacuous",
    meaning:
      "each fault came before the first write or after the last read, or hit a node, link or disk that did no work",
    advice:
      "let the node keep its data in its volume or data directory, and aim the faults at nodes that do the work, " +
      "between a write and a read; list sidecars and jobs in `x-minos.exclude` (docs/verdict.md#what-a-run-has-tested)",
  },
  "node-serves-little": {
    owner: "setup",
    code: "weak",
    meaning: "one node completed too few operations",
    advice:
      "minos logs --errors shows why that node serves so little; if only leaders serve, let the client route, " +
      "or set `onlyLeaderServes` in a module; if it takes no clients, leave it out of `x-minos.serve`",
  },
  "unknown-outcomes": {
    owner: "setup",
    code: "weak",
    meaning: "too many operations are indeterminate",
    advice:
      "let the client answer `fail` where nothing can have happened, as for a read or a refused connection; " +
      "if the system is only slow, raise --operation-timeout",
  },
  "final-reads-missing": {
    owner: "setup",
    code: "vacuous",
    meaning: "a node did not answer the reads at the end",
    advice:
      "minos logs --errors shows why a node does not answer the final reads; if it is only slow, raise " +
      "--recovery-bound",
  },
  "clients-busy": {
    owner: "setup",
    code: "weak",
    meaning: "the system answered too slowly for the rate, so many operations were never sent",
    advice: "the clients could not keep up with the rate: lower --rate, or raise --concurrency",
  },
  "keys-untouched": {
    owner: "setup",
    code: "vacuous",
    meaning: "the load was too small to write and read every key",
    advice: "give each key more operations: lower --keys, or raise --rate or --time-limit",
  },
  "no-observation": {
    owner: "setup",
    code: "nothing-to-judge",
    meaning: "no answer could have contradicted the model",
    advice: "let the workload read what it writes, and raise --rate or --time-limit until some reads succeed",
  },
  "no-handover": {
    owner: "setup",
    code: "vacuous",
    meaning: "the lead of an election never passed from one candidate to another",
    advice:
      "use faults that depose the leader, such as `--nemesis explore,candidates`, and give the workload's option " +
      "`lease_ms` the lease that the library really has",
  },
  "leader-kept": {
    owner: "setup",
    code: "weak",
    meaning: "too few faults made a leader lose its place",
    advice:
      "let faults last longer than an election: raise `x-minos.election_timeout` or " +
      "`timing.electionTimeoutMs` to what the system needs to " +
      "replace a leader; if it never does, leave out `electsLeaders`",
  },
  "faults-met-no-load": {
    owner: "setup",
    code: "weak",
    meaning: "too few operations were under way during a fault",
    advice: "put more load on each fault: raise --rate, and --concurrency if all clients hang during a fault",
  },
  "no-contention": {
    owner: "setup",
    code: "weak",
    meaning: "too few operations met on a key",
    advice: "let more operations meet on a key: use fewer keys, or raise --rate and --concurrency",
  },
  "reads-show-little": {
    owner: "setup",
    code: "weak",
    meaning: "too few reads could have detected a stale value",
    advice: "let more reads follow a write: raise --rate, or use few --keys, but at least two",
  },
  "too-short": {
    owner: "setup",
    code: "weak",
    meaning: "the run made fewer operations or faults than it needs",
    advice:
      "the run is too short for what it must show: raise --time-limit, or lower that minimum under `requirements` in the plan",
  },
  "checker-limit": {
    owner: "setup",
    code: "budget",
    meaning: "the checker reached its limit of time or memory",
    advice:
      "raise the checker's limits: --checker-time 10m, --checker-memory 4096; or give it less to do on each " +
      "key, with more --keys or a lower --concurrency",
  },
  "checker-unsatisfied": {
    owner: "setup",
    code: "vacuous",
    meaning: "a checker of your own did not see what it needs",
    advice: "change the load or the faults, so that the checker sees what it asks for",
  },
} as const satisfies Record<string, CauseRow>;

export type Cause = keyof typeof causes;

/** The cause that is assumed for a reason with only a code, such as one from a user's checker. */
const causeOfCode: Readonly<Record<UnknownReason["code"], Cause>> = {
  vacuous: "checker-unsatisfied",
  weak: "checker-unsatisfied",
  starved: "runner-starved",
  "not-settled": "not-settled",
  budget: "checker-limit",
  interrupted: "cut-short",
  infrastructure: "test-failed",
  "checker-threw": "checker-failed",
  "nothing-to-judge": "no-observation",
  malformed: "answers-malformed",
  "not-applicable": "model-does-not-fit",
  "node-ended": "may-exit-by-design",
};

/** Makes a reason for an unknown verdict. Without `code`, the reason gets the default code of its cause. */
export function unknownReason(cause: Cause, message: string, code?: UnknownReason["code"]): UnknownReason {
  return { code: code ?? causes[cause].code, cause, message };
}

/** The cause of any reason, also of one from a user's checker or from a stored file. */
export const causeOf = ({ cause, code }: Pick<UnknownReason, "cause" | "code">): Cause =>
  cause !== undefined && Object.hasOwn(causes, cause) ? cause : causeOfCode[code];

/** Who must act on this reason. The owner of a run's first reason is the owner of the run. */
export const ownerOf = (reason: Pick<UnknownReason, "cause" | "code">): Owner => causes[causeOf(reason)].owner;

/** What a user can do so that the next run does not have this reason. */
export function adviceOf(reason: UnknownReason): string {
  return reason.advice ?? causes[causeOf(reason)].advice;
}

const causeOrder = Object.keys(causes);
const rankOf = (reason: UnknownReason): number => causeOrder.indexOf(causeOf(reason));

/** Whether the reason stands above this cause in the table, so that the cause can be its consequence. */
export const ranksAbove = (reason: UnknownReason, cause: Cause): boolean => rankOf(reason) < causeOrder.indexOf(cause);

/** Sorts reasons, so that a cause comes before its symptoms. */
export const causesFirst = (reasons: readonly UnknownReason[]): readonly UnknownReason[] =>
  reasons.toSorted((left, right) => rankOf(left) - rankOf(right));
