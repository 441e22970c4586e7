// Adds to a verdict what helps a person to understand its violations: possible causes, advice, and whether a violation
// is documented or known. An annotation never changes whether a run is valid, and never removes a violation.
import { withWarnings, hasSessions, type FaultSpan, type Verdict } from "../../checker/index.js";
import type { GroupLayout } from "../../cluster/index.js";
import type { History } from "../../history/index.js";
import { kindsWith, lossByKindOf } from "../../nemesis/index.js";
import { isBeyondClockTolerance } from "../excuses.js";
import { servingIn } from "../prepare/prepare.js";
import type { PreparedTest } from "../prepare/test.js";
import { withClientCauses, withLibraryFlaws } from "./client-causes.js";
import { withConditions } from "./conditions.js";
import { withDocumentation } from "./documented.js";
import { withFileCauses } from "./file-changes.js";
import { withHeldThreads } from "./held-threads.js";
import { withKnownBugs } from "./known-bugs.js";
import { withMinorityAnswers, type MinorityInput } from "./minority-answers.js";
import { withResumedSessions } from "./resumed-sessions.js";
import { withSplitBrains, type SplitBrainInput } from "./split-brain.js";

/** What an annotation may know of the run. */
interface AnnotatedRun {
  readonly test: PreparedTest;
  readonly history: History;
  /** The faults that took effect (see `effectiveFaults`). */
  readonly faults: readonly FaultSpan[];
  readonly groups: readonly GroupLayout[];
}

interface Annotation {
  readonly apply: (verdict: Verdict, run: AnnotatedRun) => Verdict;
  /**
   * Set if the annotation guesses a cause. Such an annotation is skipped in a canary run. There Minos itself falsifies
   * answers to show that the test can fail, so there is no cause to guess.
   */
  readonly skipsCanary?: true;
}

/**
 * The comment above each entry says what that annotation points out. The order matters: the annotations append to a
 * violation's message, and some read what an earlier one has set.
 */
const annotations: readonly Annotation[] = [
  // Two nodes that acknowledged writes side by side.
  { skipsCanary: true, apply: (verdict, run) => withSplitBrains(verdict, splitBrainInputOf(run)) },
  // A broken connection that fits the violation, or a hint at the user's client.
  {
    skipsCanary: true,
    apply: (verdict, { test, history }) => withClientCauses(verdict, history, hasClientCommand(test)),
  },
  // A session that went on over a new connection, which its client may be wrong to allow.
  {
    skipsCanary: true,
    apply: (verdict, { test, history }) =>
      hasSessions(test.plan.consistency) ? withResumedSessions(verdict, history) : verdict,
  },
  // A fault that has changed a file, unless a broken connection already explains the violation.
  { skipsCanary: true, apply: (verdict, { history }) => withFileCauses(verdict, history) },
  // The functions at which threads were held.
  { skipsCanary: true, apply: (verdict, { history }) => withHeldThreads(verdict, history) },
  // A clock that was more wrong than the system tolerates.
  { apply: (verdict, { faults }) => withClockWarning(verdict, faults) },
  // A known flaw of the system's client library. It does not apply if the client is a command that the user wrote.
  {
    apply(verdict, { test, history }) {
      const flaws = hasClientCommand(test) ? [] : (test.system.libraryFlaws ?? []);
      return withLibraryFlaws(verdict, flaws, history);
    },
  },
  // A weakness that the system's documentation admits.
  {
    apply(verdict, { test, faults }) {
      const { consistency = "linearizable" } = test.plan;
      const weaknesses = test.system.documentedWeaknesses?.filter(
        ({ breaks }) => breaks?.includes(consistency) ?? true,
      );
      return withDocumentation(verdict, weaknesses ?? [], faults);
    },
  },
  // The group that holds the key, so that the report tells of the right leader.
  { apply: withGroups },
  // A node that has answered without a majority.
  { skipsCanary: true, apply: (verdict, run) => withMinorityAnswers(verdict, minorityInputOf(run)) },
  // What the faults had done by then. The annotations above may have narrowed the window.
  { apply: (verdict, { history, faults }) => withConditions(verdict, history, faults) },
  // An entry in a list of known bugs.
  { apply: (verdict, { test, history }) => withKnownBugs(verdict, test.bugs ?? [], history) },
];

/** Applies all annotations in their order. */
export function annotate(verdict: Verdict, run: AnnotatedRun): Verdict {
  const isCanary = run.test.plan.canary !== undefined;

  let annotated = verdict;
  for (const { apply, skipsCanary = false } of annotations) {
    if (!(isCanary && skipsCanary)) annotated = apply(annotated, run);
  }
  return annotated;
}

const hasClientCommand = ({ system }: PreparedTest): boolean => system.clientCommand !== undefined;

function splitBrainInputOf({ test, history, groups }: AnnotatedRun): SplitBrainInput {
  const { answering, onlyLeaderServes } = servingIn(test);
  const nodes = answering.filter((server) => groups.some(({ members }) => members.includes(server)));
  const { electionTimeoutMs } = test.system.timing;
  return { history, workload: test.workload, nodes, onlyLeaderServes, electionTimeoutMs };
}

function minorityInputOf({ test: { system }, history, faults, groups }: AnnotatedRun): MinorityInput {
  const replicasOf: MinorityInput["replicasOf"] = ({ group = groups[0]?.group }, node) => {
    const members = groups.find((layout) => layout.group === group)?.members ?? [];
    return members.filter((member) => system.services?.[member] === system.services?.[node]);
  };
  return { history, faults, lossByKind: lossByKindOf(kindsWith(system.faults)), replicasOf };
}

function withGroups(verdict: Verdict, { test, groups }: AnnotatedRun): Verdict {
  if (groups.length < 2) return verdict;

  const violations = verdict.violations.map((violation) =>
    violation.key === null ? violation : { ...violation, group: test.system.groupOfKey(violation.key, groups) },
  );
  return { ...verdict, violations };
}

function withClockWarning(verdict: Verdict, faults: readonly FaultSpan[]): Verdict {
  const isBeyondTolerance = faults.some(isBeyondClockTolerance);
  const warning =
    "a node's clock was off by more than the system claims to tolerate, so this violation need not be a bug";
  return withWarnings(verdict, verdict.valid === false && isBeyondTolerance ? [warning] : []);
}
