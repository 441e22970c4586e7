// The workload `election`, for leader election and for locks that a library renews.
//
// The other workloads make the requests themselves, and judge the answers of the server. Here each client is a
// *candidate*, whose library talks to the server in the background. The load only asks the candidates, many times a
// second, what they believe. extensions/applications/election/candidates.ts gives them their faults, and extensions/applications/election/ judges them.
import { defaultLeaseMs, leadsFunction, problemOfLeadsAnswer } from "./tenures.js";
import { oneLeader } from "./election.js";
import type { ClientRequest } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import {
  ClosedLoop,
  declareFunctions,
  finalReads,
  generatedWorkload,
  nextStep,
  unlessAnswer,
  valueOf,
  wholeNumber,
  withoutStaleReads,
  type Generator,
  type LoadContext,
  type Workload,
  type WorkloadOptions,
} from "../../../workloads/index.js";
import { timeForElectionMs } from "./family.js";

const ownOptions = [
  wholeNumber(
    "lease_ms",
    defaultLeaseMs,
    [100, 600_000],
    "length of your library's lease; a fault lasts up to three leases",
  ),
];

// To the rest of Minos, `leads` is no read: the first call makes its client a candidate, which then writes by itself.
const declared = declareFunctions({
  [leadsFunction]: {
    effect: unlessAnswer(null, "answered with a tenure"),
    buffered: true,
    keepsProcess: true,
    answer(output) {
      const problem = problemOfLeadsAnswer(output);
      return problem === null ? null : `but ${problem}`;
    },
  },
});

const hasNoReads = "candidates are asked what they believe, and nothing is read";

const leaseMsOf = (own: WorkloadOptions["own"]): number => Number(valueOf(ownOptions, own, "lease_ms"));

export const election: Workload = generatedWorkload(
  {
    name: "election",
    listing: { place: 70 },
    description:
      "Each client is a candidate, whose library takes part in a leader election or renews a lock. Minos keeps " +
      "asking each candidate whether it believes that it leads. Two leaders at once are a violation, unless the " +
      "old leader was paused, lacked a processor, or had a wrong clock. [Test an election](applications.md#elections-and-locks) shows " +
      "how to write such a client.",
    checker: oneLeader,
    ...declared,
    overwrites: [],
    leaseMsOf,
    minTimeLimitMsOf: (own) => timeForElectionMs(leaseMsOf(own)),
    needsRealTime: "the candidates of an election count their leases in real time",
    // The faults of a run's clients either hit one candidate, or the operations of all clients.
    keepsToKeys: false,
    hasOwnFinalReads: true,
    prefers: { keys: 1, nemesis: "candidates" },
    notTested: {
      "lost-writes": "Nothing reads the record of the lease, so its loss shows only if it gives a second leader.",
      fencing: "Only beliefs were judged, and not whether anything refuses the work of an old leader.",
    },
    requirementsBeyond: {
      mean_concurrency: "a candidate answers at once, and two leaders show without concurrent operations",
      reads_after_fault: hasNoReads,
      ...withoutStaleReads(hasNoReads),
    },
  },
  ownOptions,
  (context) => {
    const input = { lease_ms: context.numberOption("lease_ms") };
    const questions = context.keys.map((key) => ({ function: leadsFunction, key, input }));
    return {
      load: askCandidates(questions, context),
      finalReads: (boundMs, without) => untilOneLeads(questions, context, boundMs, without),
      declared: { functions: declared.functions, reads: [], finalReads: questions },
    };
  },
);

/**
 * Asks each candidate in a closed loop. An open loop would give the questions of a candidate that stands still to the
 * others, and each candidate must be asked at its own steady pace.
 */
function askCandidates(questions: readonly ClientRequest[], { options, seed }: LoadContext): Generator {
  const { concurrency, ratePerS, timeLimitMs } = options;
  const random = createRandom(seed, "election");
  const arrivals = new ClosedLoop(random.fork("arrivals"), (1000 * concurrency) / ratePerS, concurrency);

  return {
    next: (context) =>
      nextStep(arrivals, timeLimitMs, context, ({ threads, intendedMs }) => ({
        ...random.pick(questions),
        thread: itemAt(threads, 0),
        intendedMs,
        phase: "load",
      })),
    update: ({ operation, nowMs }) => arrivals.completed(operation.thread, nowMs),
  };
}

/** A lease may have to run out before anybody can lead again, so the wait is longer than the bound by this many. */
const leasesToRecover = 2;

/** Asks the candidates after the faults, until one of them leads and each node's candidate has answered. */
function untilOneLeads(
  questions: readonly ClientRequest[],
  { options, numberOption }: LoadContext,
  boundMs: number,
  without: ReadonlySet<string> = new Set(),
): Generator {
  const { nodes, concurrency } = options;
  // `finalReads` asks one thread for each entry of this list, and every candidate must be asked.
  const nodeOfEachThread = Array.from({ length: concurrency }, (_, thread) => itemAt(nodes, thread % nodes.length));
  const limitMs = boundMs + leasesToRecover * numberOption("lease_ms");

  let hasLeader = false;
  return finalReads(questions, nodeOfEachThread, limitMs, without, (_question, output) => {
    hasLeader ||= output !== null;
    return !hasLeader;
  });
}
