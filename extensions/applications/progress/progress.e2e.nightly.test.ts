// What stands still is judged before the next fault can repair it, and what is only late is not called lost.
import { expect, test } from "vitest";
import { failuresOf } from "../../../checker/index.js";
import { onLocalNode, projectOf } from "../../../test/verdicts/project.js";

const onThreeNodes = "--nodes 3 --concurrency 3 --nemesis restarts --time-limit 10s";

interface Case {
  /** The program, and then the options of its run. */
  readonly run: readonly [string, string];
  readonly environment?: Record<string, string>;
  readonly code: number;
  readonly failure?: string;
}

test.each<readonly [string, Case]>([
  [
    "a retry after 20 s is a duplicate, although the load has long ended",
    {
      run: ["double_charge", "--plan lose-answer.yaml"],
      environment: { VARIANT: "backoff" },
      code: 1,
      failure: "duplicate effect",
    },
  ],
  [
    "a replica whose digest never moves again misses a stated bound",
    { run: ["stuck_replica", `${onThreeNodes} --recovery-bound 4s`], code: 1, failure: "stuck replica" },
  ],
  [
    "a stuck replica is a suspect if no bound is stated",
    { run: ["stuck_replica", onThreeNodes], environment: { BOUND: "none" }, code: 2, failure: "stuck replica" },
  ],
  [
    "at most once is not tested by an application that has stopped",
    {
      run: ["worker_stops", "--plan lose-answer.yaml --time-limit 12s --recovery-bound 5s"],
      code: 2,
      failure: "stopped application",
    },
  ],
  [
    "a kill waits until a stopped indexer is judged",
    {
      run: ["indexer", "--plan pause-then-kill.yaml --recovery-bound 10s"],
      environment: { VARIANT: "stops" },
      code: 1,
      failure: "stuck work",
    },
  ],
  [
    "a lock that a client has leaked is not freed before the verdict",
    // The bug needs a put during the pause. Two clients may both be waiting in a get, but hardly ten.
    {
      run: ["client_keeps_lock", "--plan pause.yaml --recovery-bound 6s --keys 4 --concurrency 10"],
      code: 1,
      failure: "unavailable",
    },
  ],
  [
    "workers that leak one by one lose their effects",
    {
      run: ["job_queue", "--plan refuse.yaml --recovery-bound 5s"],
      environment: { VARIANT: "leaks-worker" },
      code: 1,
      failure: "lost effect",
    },
  ],
  ["delayed work is awaited", { run: ["job_queue", "--plan refuse.yaml"], environment: { BOUND: "none" }, code: 0 }],
  [
    "an effect is lost without any bound if no work is left",
    {
      run: ["job_queue", "--plan refuse.yaml"],
      environment: { BOUND: "none", VARIANT: "drops" },
      code: 1,
      failure: "lost effect",
    },
  ],
  [
    "a late retry with a new key is a duplicate",
    {
      run: ["job_queue", "--plan lose-answer.yaml --time-limit 2s"],
      environment: { VARIANT: "new-key" },
      code: 1,
      failure: "duplicate effect",
    },
  ],
  [
    "a restart that rebuilds the index does not hide its damage",
    {
      run: ["indexer", "--plan pause-then-kill.yaml"],
      environment: { VARIANT: "drops" },
      code: 1,
      failure: "not indexed",
    },
  ],
  [
    "a rule without settled is judged before the restart too",
    {
      run: ["indexer", "--plan pause-then-kill.yaml --recovery-bound 4s"],
      environment: { VARIANT: "no-settled" },
      code: 1,
      failure: "not indexed",
    },
  ],
  [
    "a job that stays claimed after its effect is stuck work",
    {
      run: ["job_queue", "--plan lose-kill.yaml --recovery-bound 4s"],
      environment: { VARIANT: "dead-letter" },
      code: 1,
      failure: "stuck work",
    },
  ],
  [
    "a job that returns within the bound after a kill is a duplicate",
    { run: ["late_return", "--plan kill.yaml --recovery-bound 12s"], code: 1, failure: "duplicate effect" },
  ],
  [
    "a sender that never tries again is valid",
    { run: ["mailer", "--plan lose-answer.yaml --recovery-bound 6s"], code: 0 },
  ],
  [
    "a slow sender has not stopped",
    {
      run: ["mailer", "--plan late-refuse.yaml --recovery-bound 5s --rate 10"],
      environment: { VARIANT: "slow" },
      code: 0,
    },
  ],
  [
    "a circuit breaker may drop mails within the bound",
    { run: ["mailer", "--plan refuse.yaml --recovery-bound 15s"], environment: { VARIANT: "breaker" }, code: 0 },
  ],
  [
    "a backlog that shrinks is no stuck work",
    { run: ["indexer", "--plan late-kill.yaml --recovery-bound 4s"], environment: { VARIANT: "slow" }, code: 0 },
  ],
  [
    "a settled that throws accuses nobody",
    { run: ["indexer", "--plan kill.yaml --recovery-bound 4s"], environment: { VARIANT: "settled-throws" }, code: 2 },
  ],
  [
    "replicas that keep moving need not meet",
    {
      run: ["stuck_replica", "--nodes 3 --concurrency 3 --plan kill.yaml --recovery-bound 5s"],
      environment: { VARIANT: "heartbeats" },
      code: 0,
    },
  ],
  [
    "a process may end at a refusal of the outside service",
    { run: ["job_process", "--plan long-refusal.yaml"], code: 0 },
  ],
])("%s", async (_, { run, environment, code, failure }) => {
  const project = projectOf("local");

  const ended = await project.minos(onLocalNode("run", ...run), environment);

  expect(ended.code, ended.out + ended.err).toBe(code);
  expect(failuresOf(project.verdict())[0]?.class, ended.out).toBe(failure);
});
