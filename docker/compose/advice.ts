// What `minos check-system` advises about a mistake in a compose file.
import type { SetupAdvice } from "../../run/index.js";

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
