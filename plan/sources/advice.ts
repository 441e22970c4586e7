// What `minos check-system` advises about each mistake that it finds in a setup. The advice must speak of what the user
// wrote, which is a module in JavaScript, or a client command. `moduleAdvice` is complete, and each other
// source replaces what differs.
import type { SetupAdvice } from "../../run/index.js";

/** The advice for a system that a module describes (docs/system-module.md). */
export const moduleAdvice: SetupAdvice = {
  subject: "the description",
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
  neverAnswered:
    'correct the client; if only a leader serves, declare `"only_leader_serves": true`, or let the client find it and declare `"routes": true`',
  answeredWhileDown:
    'let the client dial the addresses of `open`, and not localhost; if its library chooses nodes by itself, answer `describe` with `"routes": true`',
  lateOutcome: "give the client's library the `timeout_ms` of `open` as its time-out",
  brokenClient: "answer each request with one line of JSON, catch each error, and print logs to standard error",
  malformedAnswers: "docs/clients.md says what each function answers",
};
