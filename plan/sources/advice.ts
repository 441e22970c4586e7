// What `minos check-system` advises about each mistake that it finds in a setup. The advice must speak of what the user
// wrote, which is a module in JavaScript, a client command, a compose file or manifests. `moduleAdvice` is complete,
// and the others replace what differs.
import type { SetupAdvice } from "../../run/index.js";

/** The advice for a system that a module describes (docs/system-module.md). */
export const moduleAdvice: SetupAdvice = {
  subject: "the description",
  indeterminateOutcome: "info",
  neverAnswered: "correct the client; if only the leader answers requests, set `onlyLeaderServes`",
  answeredWhileDown:
    "let the client connect only to the address that `connect` gets; if its library switches to other nodes by itself, set `clientsRoute`",
  lateOutcome: "end each operation after its `timeoutMs`, with `info` if it was sent",
  brokenClient: "let `invoke` catch every error, and answer `fail` only if the operation cannot have happened",
  malformedAnswers: "docs/system-module.md says what each function answers",
  electionTimeout: "`timing.electionTimeoutMs`",
  bootTimeout: "`timing.bootTimeoutMs`",
  noStatus: "correct `status`, which Minos calls several times a second and which must answer within a second",
  statusWhileDown: "let `status` ask the node itself, at the address that it is given, and do not cache the answer",
  noLeader: "`electsLeaders` is true, and no status named a `leader`",
  nameLeader: "name the leader in each group of `status`",
  stopTimeout: "`timing.stopTimeoutMs`",
  unexpectedExit: "; if it ends by design when something fails, set `mayExit`",
  nodesDependOnEachOther: false,
  withoutStatus: null,
  faults: {
    kill: "let `status` report `ready` once the node serves again; if the node needs longer, raise `timing.bootTimeoutMs`",
    terminate:
      "if the node needs longer to stop, raise `timing.stopTimeoutMs`; if it needs longer to be ready again, raise `timing.bootTimeoutMs`",
    pause: "read the node's log: after a pause, the node must continue and report `ready` again",
    partition:
      "let the nodes connect to each other at the addresses in `peers`; Minos can confirm a cut only on a link that carries traffic",
    "member-remove":
      "let `membership.change` resolve when the change is made, also if it was made before, and report the `members` in `status` (docs/system-module.md#change-members)",
  },
};

/** The advice that differs from `moduleAdvice` if the client is a command (docs/clients.md). */
export const commandAdvice: Partial<SetupAdvice> = {
  subject: "the setup",
  indeterminateOutcome: "unknown",
  neverAnswered:
    'correct the client; if only a leader serves, declare `"only_leader_serves": true`, or let the client find it and declare `"routes": true`',
  answeredWhileDown:
    'let the client dial the addresses of `open`, and not localhost; if its library chooses nodes by itself, answer `describe` with `"routes": true`',
  lateOutcome: "give the client's library the `timeout_ms` of `open` as its time-out",
  brokenClient: "answer each request with one line of JSON, catch each error, and print logs to standard error",
  malformedAnswers: "docs/clients.md says what each function answers",
};

/** The advice that differs from `moduleAdvice` if the nodes are the services of a compose file. */
export const composeAdvice: Partial<SetupAdvice> = {
  subject: "the setup",
  nodesDependOnEachOther: true,
  withoutStatus: [
    "the client has no `status`, so faults target random services",
    "if the system elects a leader, add `status` (docs/clients.md): faults then aim at it",
  ],
  electionTimeout: "`x-minos.election_timeout`",
  bootTimeout: "`x-minos.boot_timeout`",
  noStatus: "correct the service's healthcheck, or the client's `status`, which must answer within a second",
  statusWhileDown: "let the client's `status` ask only the node that `open` has named",
  noLeader: "the client has `status`, and it never named a `leader`",
  nameLeader: "answer with the leader's name or address, or take `status` out of `functions`",
  // A slow stop does no harm, because a kill follows it.
  stopTimeout: null,
  unexpectedExit:
    "; if it is a job, list it in `x-minos.exclude`; if it ends by design when something fails, list it in `x-minos.may_exit`",
  faults: {
    kill: "the service must start again on its old data, and be healthy within `x-minos.boot_timeout`",
    terminate:
      "the service must end on its stop signal, start again on its old data, and be healthy within `x-minos.boot_timeout`",
    pause: "read the service's log: after a pause, the service must continue and become healthy again",
    partition:
      "list in `x-minos.nodes` the services that talk to each other; Minos can confirm a cut only on a link that carries traffic",
  },
};

/** The advice that differs from `moduleAdvice` if the nodes are pods. */
export const kubernetesAdvice: Partial<SetupAdvice> = {
  ...composeAdvice,
  withoutStatus: [
    "neither a label nor the client's `status` names a leader, so faults target random pods",
    "if the system has a leader, name its label in `x-minos.leader`, or add `status` (docs/clients.md)",
  ],
  noStatus: "correct the pod's readiness probe, or the client's `status`, which must answer within a second",
  noLeader: "neither the label of `x-minos.leader` nor the client's `status` ever named a leader",
  nameLeader: "compare `x-minos.leader` with the labels of the leader's pod, or let `status` answer with its name",
  faults: {
    kill: "the container must start again on its old data, and be ready within `x-minos.boot_timeout`",
    terminate:
      "the container must end on its stop signal, start again on its old data, and be ready within `x-minos.boot_timeout`",
    pause: "read the pod's log: after a pause, it must continue and become ready again",
    partition:
      "list in `x-minos.nodes` the pods that talk to each other; Minos can confirm a cut only on a link that carries traffic",
  },
};
