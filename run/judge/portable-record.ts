// Turns the record of a run into plain data and back, so that another process can judge it.
//
// The checkers of the execution, and its descriptions of stalls, hold on to what only the run's own process has seen.
// They take little time, so they are asked there, and their answers travel in their place. The history travels apart,
// because it may be long.
import {
  composeResults,
  finishedRun,
  resultsOf,
  runToJudge,
  type Checker,
  type CheckerResult,
  type ProgressSubject,
} from "../../checker/index.js";
import { messageOf } from "../../common/index.js";
import { runnerEvents, type History, type TimeNs } from "../../history/index.js";
import type { PreparedTest } from "../prepare/test.js";
import type { RunRecord, WorkloadRecord, WrittenOnceCoverage } from "../run-record.js";
import { observedIn } from "./verdict.js";

interface AnsweredChecker {
  readonly name: string;
  readonly results: readonly CheckerResult[];
}

type Described = { readonly description: ReturnType<ProgressSubject["describe"]> } | { readonly error: string };

interface DescribedSubject {
  readonly name: string;
  /** By the time of the event `stalled`. No two events have the same time. */
  readonly stalls: ReadonlyMap<TimeNs, Described>;
}

export interface PortableRecord extends Omit<RunRecord, "history" | "checkers" | "awaits" | "writtenOnce"> {
  readonly checkers: readonly AnsweredChecker[];
  readonly awaits: readonly DescribedSubject[];
  readonly writtenOnce: { readonly checker: AnsweredChecker; readonly coverage: WrittenOnceCoverage } | undefined;
}

const withoutLoad = ({ keys, setup, parts }: WorkloadRecord): WorkloadRecord => ({
  keys,
  setup,
  parts: parts?.map(withoutLoad),
});

export function portableRecord(record: RunRecord, test: PreparedTest): PortableRecord {
  const { history, checkers, awaits, writtenOnce, workload, ...plain } = record;
  const { run } = runToJudge(observedIn(record, test, history), history);
  const answered = (checker: Checker) => ({ name: checker.name, results: resultsOf(checker, finishedRun(run)) });

  const allStalls = runnerEvents(history.others, "stalled");
  const described = (subject: ProgressSubject): DescribedSubject => {
    const stalls = new Map<TimeNs, Described>();
    for (const stall of allStalls.filter(({ detail }) => detail.of === subject.name)) {
      try {
        stalls.set(stall.time, { description: subject.describe(stall, run) });
      } catch (error) {
        stalls.set(stall.time, { error: messageOf(error) });
      }
    }
    return { name: subject.name, stalls };
  };

  return {
    ...plain,
    workload: workload && withoutLoad(workload),
    checkers: checkers.filter((checker) => checker !== undefined).map(answered),
    awaits: awaits.map(described),
    writtenOnce: writtenOnce && { ...writtenOnce, checker: answered(writtenOnce.checker) },
  };
}

const checkerOf = ({ name, results }: AnsweredChecker): Checker => ({ name, check: () => composeResults(results) });

const subjectOf = ({ name, stalls }: DescribedSubject): ProgressSubject => ({
  name,
  describe({ time }) {
    const described = stalls.get(time) ?? { error: `the record does not describe a stall of ${name}` };
    if ("error" in described) throw new Error(described.error);
    return described.description;
  },
});

/** The record gets the same verdict as the one from which `portable` was made. */
export function restoredRecord(portable: PortableRecord, history: History): RunRecord {
  const { checkers, awaits, writtenOnce } = portable;
  return {
    ...portable,
    history,
    checkers: checkers.map(checkerOf),
    awaits: awaits.map(subjectOf),
    writtenOnce: writtenOnce && { ...writtenOnce, checker: checkerOf(writtenOnce.checker) },
  };
}
