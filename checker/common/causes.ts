// The list of what can make a verdict unknown, with who must act on each cause, and how.
//
// A reason for an unknown verdict has a precise `cause`, such as "load-shows-little", and a coarse `code`, such as
// "weak". Code decides by values like these, and never by the wording of a message. docs/causes.md lists the table for
// users.
import { fromExtensions, withAddedRows } from "../../common/index.js";
import type { CheckerExtension } from "../extension.js";
import type { UnknownReason } from "./verdict.js";

/**
 * Who must act on an unknown verdict:
 *
 * - `machine`: the machine was too busy, too full or disturbed. The same test may well pass on the next try.
 * - `setup`: the test's client, load, faults or options cannot show what the run needs.
 * - `system`: the system under test behaved suspiciously, although not certainly enough for a violation.
 */
export type Owner = "machine" | "setup" | "system";

/** What Minos knows about one cause. */
export interface CauseRow {
  readonly owner: Owner;
  /** A reason with this cause gets this code, unless it is given another one. */
  readonly code: UnknownReason["code"];
  /** What happened, in full sentences for docs/causes.md. */
  readonly meaning: string;
  /** What a verdict prints after `advice`. Semicolons separate its steps, and the page makes a sentence of each. */
  readonly advice: string;
  /** `minos check-system` reports such a cause as its only finding, because whatever else is amiss may follow from it. */
  readonly isMistakeInDescription?: true;
}

/**
 * Every cause of the base, with its owner, its default code, its meaning and its advice.
 *
 * The order of the rows matters. A cause stands above every cause that can be its consequence, and a verdict lists its
 * reasons in this order, except that it may move one to the front (`withDecisiveFirst` in strength/diagnosis.ts). Few
 * rows advise a longer run: most minimums that a run must reach (strength/requirements.ts) grow with the time limit, so
 * a longer run would miss them again.
 *
 * Add a row only if the user must do something else about it, or if code must tell it from the others. Any finer
 * difference belongs in the reason's message.
 */
const standardCauses = {
  "missing-extension": {
    owner: "setup",
    code: "not-applicable",
    meaning:
      "An extension has written to the history, and this Minos does not have it. Its events may show a violation, or " +
      "excuse one, so nothing was judged.",
    advice: "read the verdict.json in the run's folder, or repeat the run with the module that installs the extension",
  },
  "needs-normal-speed": {
    owner: "setup",
    code: "infrastructure",
    meaning: "The system ran faster than normal, and that alone may explain what looks like a bug.",
    advice: "repeat the run with --speed 1: if the system fails there too, the failure is real",
  },
  "test-failed": {
    owner: "machine",
    code: "infrastructure",
    meaning: "A part of the test itself failed, such as a proxy.",
    advice:
      "minos doctor shows which part of the test does not work on this machine; repair it, and run the test again",
  },
  "disk-full": {
    owner: "machine",
    code: "infrastructure",
    meaning: "A node's disk ran out of space or inodes, although no fault had filled it.",
    advice:
      "make room on that disk; df -h and df -i show whether it lacks space or inodes, and docker system df shows " +
      "what Docker keeps",
  },
  "out-of-memory": {
    owner: "machine",
    code: "infrastructure",
    meaning: "A node ended for lack of memory, while the whole machine had hardly any left.",
    advice: "free memory on this machine, or run fewer nodes; if the nodes need more and more, they have a leak",
  },
  "killed-from-outside": {
    owner: "machine",
    code: "infrastructure",
    meaning: "Docker or Kubernetes has reported that it stopped a node, and Minos had not asked for that.",
    advice:
      "find out who sent the signal; docker events shows whether it was another user of Docker, and the events of " +
      "a pod show why it was evicted",
  },
  "unexplained-end": {
    owner: "system",
    code: "node-ended",
    meaning:
      "A node ended, and Minos cannot tell whether that is a bug. It may have died while its cluster booted. It may have " +
      "got a stop signal or complained of a lack of memory or space, although Minos has measured no such failure. Or " +
      "an old socket may have been in its way after a restart, although its log does not say so.",
    advice:
      "minos logs --errors shows the node's last words; if it has hit its memory limit without a leak, raise that " +
      "limit; dmesg shows whether the kernel's OOM killer has sent a SIGKILL",
  },
  "unjudged-violation": {
    owner: "system",
    code: "interrupted",
    meaning:
      "A check saw a violation while the run went on, but the run's process was killed before its verdict. The history " +
      "alone can neither confirm that violation nor excuse it.",
    advice:
      "repeat the run from the plan.json in its folder; dmesg shows whether the kernel's OOM killer has ended the process",
  },
  "call-interrupted": {
    owner: "setup",
    code: "infrastructure",
    meaning:
      "To reach crash points, Minos holds back a node's system calls. A signal interrupted such a call, which never " +
      "happens on a local disk, and then the node ended.",
    advice:
      "install the node's signal handlers with SA_RESTART, or use faults without crash points, such as `--nemesis " +
      "kill,power-cut`",
  },
  "state-not-reset": {
    owner: "setup",
    code: "infrastructure",
    meaning:
      "A real reboot resets the boot id, the boot time, shared memory, sockets and network settings. Minos could not " +
      "reset one of these for a node, and the old state may explain what looks like a bug.",
    advice:
      "let Minos reset that state (docs/faults.md#what-a-restart-resets); if the message names a socket, let the node set SO_REUSEADDR; " +
      "if a violation needs no power cut, `--nemesis kill` shows it too",
  },
  "log-cut": {
    owner: "setup",
    code: "interrupted",
    meaning:
      "The log of a local node passed its limit, so Minos cut it and ended the run. The lines that are lost may have shown a crash.",
    advice:
      "minos logs shows what that node has logged; if it repeats an error in a loop, fix that, and otherwise lower its " +
      "log level; a long run also needs free disk space for its logs (docs/limits.md)",
  },
  "cut-short": {
    owner: "machine",
    code: "interrupted",
    meaning: "A signal, such as Ctrl-C, or an error ended the run early.",
    advice: "find out what ended the run early, and repeat the run so that it reaches its end",
  },
  "may-be-a-job": {
    owner: "system",
    code: "node-ended",
    meaning:
      "A node ended with code 0, and was never seen to listen on a port. It may be a job, such as a migration, that " +
      "has done its work.",
    advice:
      "if that service is a job that is meant to end, list it in `x-minos.exclude`; if it is a server, minos logs shows why it ended",
  },
  "may-be-caught": {
    owner: "system",
    code: "node-ended",
    meaning:
      "A process inside a node may have crashed. Either Minos could not see its exit status, or that status also fits " +
      "a process that ends by design.",
    advice:
      "read the node's log at that time; if a line means a crash, add a pattern for it to `x-minos.crash_patterns`, or to `crashPatterns` in a module; if the process gives up by design, list its node in `x-minos.may_exit`, or set `mayExit`",
  },
  "may-rely-on-old-file": {
    owner: "system",
    code: "infrastructure",
    meaning:
      "What looks like a violation followed a power cut, after which a file of the node was still in a tmpfs. A real " +
      "reboot removes that file, and Minos cannot see whether the node has relied on it.",
    advice:
      "let the node keep its lock files, PID files and sockets in its data directory; if a violation needs no power cut, `--nemesis kill` shows it too",
  },
  "may-exit-by-design": {
    owner: "system",
    code: "node-ended",
    meaning:
      "A node with a restart policy ended with an exit code during a fault. It may have crashed, or it may end by " +
      "design and rely on that policy.",
    advice:
      "if the node ends by design and relies on its restart policy, list it in `x-minos.may_exit`; otherwise remove " +
      "the policy, and the exit counts as a crash",
  },
  "recovery-not-promised": {
    owner: "setup",
    code: "not-settled",
    meaning:
      "The system did not recover from a fault, but it does not promise to: after such a fault, it may need an " +
      "operator or a restart.",
    advice: "leave that fault out of --nemesis, or let a restart of the node follow it",
  },
  "node-not-back": {
    owner: "system",
    code: "not-settled",
    meaning: "A node was restarted or logged a panic, and never served clients afterwards.",
    advice: "minos logs shows why that node did not come back; if it only needs more time, raise --recovery-bound",
  },
  overdue: {
    owner: "system",
    code: "not-settled",
    meaning:
      "The system did not serve again, or its work, an election or a replica made no progress, for as long as Minos " +
      "waited without any fault. " +
      "That breaks no bound that you have stated, so it may only be late. The report tells its story, and `minos " +
      "shrink` and `minos ci add` accept the run.",
    advice:
      "state how long the system may take, with --recovery-bound, `x-minos.recovery_bound` or `defaults.recovery_bound_ms` of a module; Minos then waits " +
      "that long, and reports a violation if it was in vain",
  },
  "stopped-working": {
    owner: "system",
    code: "not-settled",
    meaning: "A function or a node worked at first, but failed at the end of the run, when no fault was active.",
    advice:
      "minos logs --errors shows why the system no longer serves; if it only needs more time, raise --recovery-bound",
  },
  "client-broke-contract": {
    owner: "setup",
    code: "malformed",
    meaning: "The client threw an exception, gave no answer, or answered with something that is not an outcome.",
    advice:
      "correct the client: it must answer each operation with an outcome, within its time-out; see docs/clients.md " +
      "for a command, or docs/system-module.md for a module; minos check-system tests the client",
  },
  "answered-while-down": {
    owner: "setup",
    code: "infrastructure",
    meaning: "The clients got answers from a node that was down, so they must be talking to something else.",
    advice:
      "let the client dial the address that Minos gives it for its node, and not localhost, another node or a store " +
      'of its own; if its library fails over by itself, declare that with `"routes": true` in its answer to ' +
      "describe, or with `clientsRoute` in a module; if it answers some functions from a cache, list them under " +
      "`buffered`",
  },
  "checker-failed": {
    owner: "setup",
    code: "checker-threw",
    meaning: "A checker threw an exception, or returned no result.",
    advice: "correct the checker, if it is yours; otherwise keep the run's folder, and report this as a bug of Minos",
  },
  "model-does-not-fit": {
    owner: "setup",
    code: "malformed",
    meaning:
      "The operations or their answers are not what the model needs. For example, an answer has the wrong form, or " +
      "the model needs unique values, and one value was written twice.",
    advice:
      "choose a workload whose model fits the system; if the client or the workload is yours, make its inputs and " +
      "answers match the model (docs/models.md); if neither helps, report a bug of Minos",
  },
  "runner-starved": {
    owner: "machine",
    code: "starved",
    meaning: "Minos itself waited too long for a processor.",
    advice: "give Minos more processor time: stop other programs that keep this machine busy, or lower --rate",
  },
  "nodes-starved": {
    owner: "machine",
    code: "starved",
    meaning: "The nodes waited so long for a processor that their delays say nothing about the system.",
    advice:
      "give the nodes more processor time: stop other programs that keep this machine busy, raise the nodes' CPU quota or priority, or run fewer nodes",
  },
  "runner-busy": {
    owner: "setup",
    code: "weak",
    meaning: "Minos itself could not keep up with the rate, so many operations were never sent.",
    advice: "lower --rate, or use --rate max, which sends as many operations as Minos and the system can handle",
  },
  "no-quorum": {
    owner: "setup",
    code: "weak",
    meaning: "For nearly the whole run, the faults left no majority of nodes that could have answered.",
    advice: "give the system time to serve between the faults: use fewer or shorter ones, or raise --time-limit",
  },
  "operations-time-out": {
    owner: "setup",
    code: "weak",
    meaning: "Most operations timed out.",
    advice:
      "if the system is only slow, raise --operation-timeout or lower --rate; otherwise minos logs --errors shows " +
      "why operations time out",
  },
  "operations-fail": {
    owner: "setup",
    code: "weak",
    meaning: "Most operations ended with an error. The line `why` quotes it.",
    advice:
      "remove the cause of that error, in the client or in the system's set-up; minos logs --errors shows " +
      "what the nodes say",
  },
  "no-write": {
    owner: "setup",
    code: "vacuous",
    meaning:
      "The faults wait for the first acknowledged write, but no write succeeded. The line `why` quotes the error.",
    advice:
      "remove the cause of that error, in the client or in the system's set-up; if the system only needs more time " +
      "before it takes writes, raise --recovery-bound",
  },
  "relay-bypassed": {
    owner: "setup",
    code: "vacuous",
    meaning:
      "To break a client's connection, Minos puts a relay between the client and its node. The clients did not use " +
      "these relays.",
    advice:
      "let the client dial only the addresses that it is given, and turn off its library's discovery of other nodes " +
      "(docs/clients.md#faults-of-connections); if that is not possible, use other faults",
  },
  "links-unused": {
    owner: "setup",
    code: "vacuous",
    meaning: "The nodes sent nothing over the links that the faults cut or slowed.",
    advice:
      "the nodes of a module seem to bypass the proxies of Minos; let each node dial the `peers` that `launch` is " +
      "given, and no address that another node tells it (docs/system-module.md#addresses-and-ports); if the nodes " +
      "do not talk to each other at all, use --nemesis kill,pause",
  },
  "no-leader-known": {
    owner: "setup",
    code: "vacuous",
    meaning: "A fault was aimed at the leader, but the nodes did not agree on one.",
    advice:
      "make `status` name the same leader on all members of a group; if the system has no leader, set " +
      "`electsLeaders: false` in its module, or take `status` out of the functions of a client command",
  },
  "old-version": {
    owner: "setup",
    code: "vacuous",
    meaning: "After its upgrade, a node did not report the new version.",
    advice:
      "let the `launch` of `upgradeTo` start the new program, and `runningVersion` return the same version " +
      "(docs/systems.md#test-a-rolling-upgrade); minos logs shows whether the node came back",
  },
  "fault-not-ended": {
    owner: "system",
    code: "vacuous",
    meaning:
      "A node did not get ready after a fault, or the system did not complete a change of its members or of its " +
      "version.",
    advice:
      "minos logs shows why a node did not come back; if it only needs more time, raise `x-minos.boot_timeout` " +
      "in a compose file, or `timing.bootTimeoutMs` in a module",
  },
  "not-settled": {
    owner: "system",
    code: "not-settled",
    meaning: "The system had not recovered yet when the run ended.",
    advice:
      "minos logs --errors shows what delayed the recovery; if the system only needs more time, raise --recovery-bound",
  },
  "fault-unconfirmed": {
    owner: "setup",
    code: "vacuous",
    meaning:
      "A fault found no target or did not begin, or Minos could not see that its start or its end had an effect.",
    advice:
      "the report shows what Minos saw instead of the fault's effect; if it found no target, aim the fault at nodes " +
      "or links that are up when it begins; minos check-system tests which faults work on your system; leave the " +
      "others out of --nemesis",
  },
  "function-fails": {
    owner: "setup",
    code: "vacuous",
    meaning: "One function of the workload, such as `cas`, never succeeded or never had an effect.",
    advice: "correct that function in the client or in the system, or choose a workload without it",
  },
  "faults-tested-nothing": {
    owner: "setup",
    code: "vacuous",
    meaning:
      "No fault could have shown a bug. Each came before the first write, came after the last read, or hit a node, " +
      "link or disk that did no work.",
    advice:
      "aim the faults at nodes that do the work, between a write and a read; let each node keep its data in its " +
      "volume or data directory; list sidecars and jobs in `x-minos.exclude` (docs/verdict.md#what-a-run-has-tested)",
  },
  "node-serves-little": {
    owner: "setup",
    code: "weak",
    meaning: "One node completed too few operations, so it was hardly tested.",
    advice:
      "minos logs --errors shows why that node serves so little; if only leaders serve, let the client choose its " +
      "node, or declare `only_leader_serves` in a client or `onlyLeaderServes` in a module; " +
      "if the node takes no clients, leave it out of `x-minos.serve`",
  },
  "indeterminate-operations": {
    owner: "setup",
    code: "weak",
    meaning:
      "Too many operations are indeterminate. Each of them may or may not have happened, so together they can " +
      "explain almost any answer.",
    advice:
      "let the client raise `Refused`, or answer `fail`, where nothing can have happened, as for a read or a refused connection; " +
      "if the system is only slow, raise --operation-timeout",
  },
  "final-reads-missing": {
    owner: "setup",
    code: "vacuous",
    meaning: "At the end of a run, Minos reads every key through every node. One node did not answer these reads.",
    advice:
      "minos logs --errors shows why a node does not answer the final reads; if it is only slow, raise " +
      "--recovery-bound",
  },
  "clients-busy": {
    owner: "setup",
    code: "weak",
    meaning:
      "The system answered too slowly for the rate. All clients were waiting for answers, so many operations were " +
      "never sent.",
    advice: "the clients could not keep up with the rate: lower --rate, or raise --concurrency",
  },
  "keys-untouched": {
    owner: "setup",
    code: "vacuous",
    meaning: "The load was too small to write and read every key.",
    advice: "give each key more operations: lower --keys, or raise --rate or --time-limit",
  },
  "no-observation": {
    owner: "setup",
    code: "nothing-to-judge",
    meaning: "No answer could have contradicted the model, as in a history that has only writes.",
    advice: "use a workload that reads what it writes, and raise --rate or --time-limit until some reads succeed",
  },
  "leader-kept": {
    owner: "setup",
    code: "weak",
    meaning: "Too few faults made the system replace its leader, so elections were hardly tested.",
    advice:
      "let faults last longer than an election: raise `x-minos.election_timeout` or `timing.electionTimeoutMs` to " +
      "the time that the system needs to replace a leader; if it never replaces one, leave out `electsLeaders`",
  },
  "faults-met-no-load": {
    owner: "setup",
    code: "weak",
    meaning: "Too few operations were under way during a fault, so the fault had little to disturb.",
    advice: "put more load on each fault: raise --rate; if all clients hang during a fault, raise --concurrency too",
  },
  "load-shows-little": {
    owner: "setup",
    code: "weak",
    meaning:
      "Too few operations used the same key at the same time or soon after a write, so a race or a stale read could " +
      "hardly have shown.",
    advice:
      "make more operations overlap on the same key, and more reads follow a write: raise --rate and --concurrency, " +
      "or use fewer --keys, but at least two",
  },
  "too-short": {
    owner: "setup",
    code: "weak",
    meaning: "The run made fewer operations or faults than its requirements ask for.",
    advice:
      "the run was too short to reach this minimum: raise --time-limit, or lower the minimum under " +
      "`requirements` in the plan",
  },
  "checker-limit": {
    owner: "setup",
    code: "budget",
    meaning: "The checker reached its limit of time or memory before it could decide.",
    advice:
      "raise the checker's limits: --checker-time 10m, --checker-memory 4096; or give it less to do on each " +
      "key, with more --keys or a lower --concurrency",
  },
  "checker-unsatisfied": {
    owner: "setup",
    code: "vacuous",
    meaning: "A checker of your own did not see what it needs for a valid verdict.",
    advice:
      "the history lacks something that the checker needs for a verdict; change the workload or the faults so that it occurs",
  },
} as const satisfies Record<string, CauseRow>;

export type StandardCause = keyof typeof standardCauses;

/** The name of a cause of the base, or the `name` of one that an extension has defined. */
export type Cause = StandardCause | CauseDefinition["name"];

/** A cause that an extension brings. */
export interface CauseDefinition extends CauseRow {
  readonly name: string & { readonly isDefinedCause: true };
  /** The first cause of the base that can be a consequence of this one. Default: this cause comes last. */
  readonly comesBefore?: StandardCause;
}

/**
 * Defines a cause of an unknown verdict, which the extension must also list under `causes`. Its checker then reports
 * `unknownReason(cause.name, message)`.
 */
export const defineCause = (name: string, row: Omit<CauseDefinition, "name">): CauseDefinition => ({
  ...row,
  name: name as CauseDefinition["name"],
});

/** The causes of the base and of the extensions, in their order. Throws an Error if a name is taken twice. */
export const allCauses = fromExtensions((extensions: readonly CheckerExtension[]): ReadonlyMap<string, CauseRow> => {
  const causes = extensions.flatMap((extension) => extension.causes ?? []);
  const added = causes.map((cause) => ({ name: cause.name, value: cause, comesBefore: cause.comesBefore }));
  return withAddedRows<CauseRow>("causes", Object.entries(standardCauses), added);
});

/** The owner, the code and the advice of a cause. Throws an Error if no installed extension lists it. */
export function rowOfCause(cause: Cause): CauseRow {
  // Some modules make a reason while they load, which is before the extensions are installed.
  if (Object.hasOwn(standardCauses, cause)) return standardCauses[cause as StandardCause];

  const row = allCauses().get(cause);
  if (row === undefined) throw new Error(`the cause ${cause} is not known; list it under \`causes\` of its extension`);
  return row;
}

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
  malformed: "model-does-not-fit",
  "not-applicable": "model-does-not-fit",
  "node-ended": "may-exit-by-design",
};

/** Makes a reason for an unknown verdict. Without `code`, the reason gets the default code of its cause. */
export function unknownReason(cause: Cause, message: string, code?: UnknownReason["code"]): UnknownReason {
  return { code: code ?? rowOfCause(cause).code, cause, message };
}

/** The cause of any reason, also of one from a user's checker or from a stored file. */
export const causeOf = ({ cause, code }: Pick<UnknownReason, "cause" | "code">): Cause =>
  cause !== undefined && allCauses().has(cause) ? cause : causeOfCode[code];

/** Who must act on this reason. The owner of a run's first reason is the owner of the run. */
export const ownerOf = (reason: Pick<UnknownReason, "cause" | "code">): Owner => rowOfCause(causeOf(reason)).owner;

/** Whether the reason says that a node may have died by itself, or stands for such a death in a run at speed. */
export function isDeath(reason: UnknownReason): boolean {
  const name = reason.withheld?.class ?? causeOf(reason);
  return name === "crash" || allCauses().get(name)?.code === "node-ended";
}

/** What a user can do so that the next run does not have this reason. */
export function adviceOf(reason: UnknownReason): string {
  return reason.advice ?? rowOfCause(causeOf(reason)).advice;
}

const causeOrder = fromExtensions(() => [...allCauses().keys()]);
const rankOf = (reason: UnknownReason): number => causeOrder().indexOf(causeOf(reason));

/** Whether the reason stands above this cause in the table, so that the cause can be its consequence. */
export const ranksAbove = (reason: UnknownReason, cause: Cause): boolean =>
  rankOf(reason) < causeOrder().indexOf(cause);

/** Sorts reasons, so that a cause comes before its symptoms. */
export const causesFirst = (reasons: readonly UnknownReason[]): readonly UnknownReason[] =>
  reasons.toSorted((left, right) => rankOf(left) - rankOf(right));
