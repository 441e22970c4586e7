// What `minos check-system` advises about each finding, in terms of what the user wrote: a module in
// JavaScript, a client command, or a compose file.

export const moduleAdvice = {
  /** What the user has to correct. */
  subject: "the description",
  unknown: "info",
  neverAnswered: "correct the client, or set `onlyLeaderServes`",
  passedBy:
    "let the client speak to the address that `connect` is given; if its library fails over by itself, set `clientsRoute`",
  late: "end each operation after its `timeoutMs`, with `info` if it was sent",
  broken: "let `invoke` catch what goes wrong, and answer `fail` only where nothing can have happened",
  answers: "docs/system-module.md says what each function answers",
  electionTimeout: "`timing.electionTimeoutMs`",
  bootTimeout: "`timing.bootTimeoutMs`",
  noStatus: "correct `status`: it is asked several times a second, and has a second to answer",
  ghost: "let `status` ask the node itself, at the address that it is given, and remember nothing between two calls",
  noLeader: "`electsLeaders` is true, and no status named a `leader`",
  nameLeader: "name the leader in each group of `status`",
  stopTimeout: "`timing.stopTimeoutMs`" as string | null,
  ended: "; if it ends by design when something fails, set `mayExit`",
  /** A node may need any other one to be healthy. */
  nodesDependOnEachOther: false,
  /** For three or more nodes that elect no leader; null: that is what the user declared. */
  withoutStatus: null as readonly [message: string, advice: string] | null,
  faults: {
    kill: "let `status` say `ready` when the node serves again; `timing.bootTimeoutMs` is how long that may take",
    terminate:
      "`timing.stopTimeoutMs` is how long the system may take to stop, `timing.bootTimeoutMs` to be ready again",
    pause: "see the node's log: it has to go on, and to be `ready`, after it was stopped for a while",
    partition:
      "let nodes dial their peers at the addresses in `peers`, and talk all the time: a link that carries nothing shows no cut",
  } as Readonly<Record<string, string>>,
};

export type SetupAdvice = Readonly<typeof moduleAdvice>;

export const commandAdvice: Partial<SetupAdvice> = {
  subject: "the setup",
  unknown: "unknown",
  neverAnswered: 'correct the client; if only a leader serves, let the client find it, and declare `"routes": true`',
  passedBy:
    'let the client dial the addresses of `open`, and not localhost; if its library chooses nodes by itself, answer `describe` with `"routes": true`',
  late: "give the client's library the `timeout_ms` of `open` as its time-out",
  broken: "answer each request with one line of JSON, catch each error, and print logs to standard error",
  answers: "docs/clients.md says what each function answers",
};

export const composeAdvice: Partial<SetupAdvice> = {
  subject: "the setup",
  nodesDependOnEachOther: true,
  withoutStatus: [
    "the client has no `status`, so faults target random services",
    "if the system elects a leader, add `status` (docs/clients.md): faults then aim at it",
  ],
  electionTimeout: "`x-minos.election_timeout`",
  bootTimeout: "`x-minos.boot_timeout`",
  noStatus: "correct the service's healthcheck, or the client's `status`, which has a second to answer",
  ghost: "let the client's `status` ask the node of `open`, and no other",
  noLeader: "the client has `status`, and it never named a `leader`",
  nameLeader: "answer with the leader's name or address, or take `status` out of `functions`",
  // A slow stop does no harm, because a kill follows it.
  stopTimeout: null,
  ended:
    "; if it is a job, list it in `x-minos.exclude`; if it ends by design when something fails, in `x-minos.may_exit`",
  faults: {
    kill: "the service must start again on its old data, and be healthy within `x-minos.boot_timeout`",
    terminate:
      "the service must end on its stop signal, start again on its old data, and be healthy within `x-minos.boot_timeout`",
    pause: "see the service's log: it has to go on, and to be healthy, after it was stopped for a while",
    partition: "list in `x-minos.nodes` the services that talk to each other: a link that carries nothing shows no cut",
  },
};
