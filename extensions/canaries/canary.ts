// A canary tests the test. A valid verdict is worth something only if a wrong answer would have been noticed, so in
// a canary's run the clients falsify some answers of a correct system, for example by returning a stale value. That run
// must end with a violation. If it does not, the workload or the checker is too weak to see this sort of bug.
//
// `kinds.ts` has the ways to falsify, and `canary-driver.ts` puts one of them between the run and its clients.
import { all, isWeaker, withSequences, type Checker, type Verdict, type Violation } from "../../checker/index.js";
import { nameInMessages, type System } from "../../cluster/index.js";
import { plural, UsageError } from "../../common/index.js";
import type { CompleteTest, FalsifiedSystem, SelfTestOutcome } from "../../run/index.js";
import { canaryKinds, canaryNames, whyNotApplicable, type CanaryName } from "./kinds.js";
import { canaryDriver, type FalsifiedAnswer, type CanaryDriver } from "./canary-driver.js";
import { stalenessOf, type Staleness } from "./staleness.js";

const checkerName = "canary";

/**
 * The same system with clients that falsify answers. It gets an extra checker, which finds nothing and only writes the
 * falsified answers into the verdict. The returned system keeps the state of its latest run, so use it for one at a
 * time.
 */
export function withCanary(system: System, canary: CanaryName): System {
  // The canary driver of the latest run. Before the first run, this is an empty stand-in.
  let wrapped: Pick<CanaryDriver, "falsified" | "opportunities"> = { falsified: [], opportunities: 0 };
  const checker: Checker = {
    name: checkerName,
    check: (run) => {
      const { operations, initial, consistency } = withSequences(run);
      const { falsified, opportunities } = wrapped;
      const staleness =
        canary === "stale-read" && !isWeaker(consistency)
          ? stalenessOf(falsified, operations, { model: "cas-register", initial })
          : null;
      const warning = `canary: the clients of this run falsified ${plural(falsified.length, "answer")} (${canary}) at ${plural(opportunities, "opportunity", "opportunities")}; a violation in this run comes from those answers, and not from the system`;
      const details = { canary, opportunities, staleness, falsified } satisfies CanaryDetails;
      return { valid: true, warnings: [warning], details };
    },
  };

  return {
    ...system,
    wrapDriver: (driver, plan) => {
      const falsifying = canaryDriver(driver, canary, plan);
      wrapped = falsifying;
      return falsifying;
    },
    checker: system.checker === undefined ? checker : all(system.checker, checker),
  };
}

export const systemsWithCanaries = (
  system: System,
  functions: readonly string[],
  consistency?: string,
): readonly FalsifiedSystem[] =>
  canaryNames
    .filter((name) => whyNotApplicable(name, functions, consistency) === null)
    .map((name) => ({ name, meaning: canaryKinds[name].meaning, system: withCanary(system, name) }));

/** The test with falsified answers. Throws UsageError if the canary does not suit its workload or its model. */
export function testWithCanary(test: CompleteTest, canary: CanaryName): CompleteTest {
  const { system, workload, consistency = system.defaults?.consistency } = test;
  const problem = whyNotApplicable(canary, workload.functions, consistency);
  if (problem !== null)
    throw new UsageError(
      `--canary ${canary}: ${problem} in ${workload.name} on ${nameInMessages(system)}`,
      "choose another --canary or another --workload",
    );

  return { ...test, system: withCanary(system, canary), onViolation: onViolationOf(canary, test.onViolation) };
}

/**
 * What a canary's run does at its first violation, if the user asked for `wanted`. The canary `stale-read` always
 * continues, to measure many stale reads. No canary freezes the nodes for inspection, because they did nothing wrong.
 */
const onViolationOf = (canary: CanaryName, wanted: string | undefined): "continue" | "end" =>
  canary === "stale-read" || wanted === "continue" ? "continue" : "end";

/** What the extra checker of `withCanary` writes into the verdict. */
type CanaryDetails = {
  readonly canary: CanaryName;
  readonly opportunities: number;
  readonly staleness: Staleness | null;
  readonly falsified: readonly FalsifiedAnswer[];
};

/** Whether a canary was caught. This is the field `canary` in the JSON output of its run. */
export interface CanaryOutcome extends SelfTestOutcome {
  readonly canary: CanaryName;
  /** The bug that the canary imitates, in a few words. */
  readonly meaning: string;
  /** The mean number of opportunities per falsified answer. */
  readonly one_in: number;
  /** How many answers could have been falsified. */
  readonly opportunities: number;
  /** Null unless the canary is `stale-read` and the run requires linearizability. */
  readonly staleness: Staleness | null;
}

/**
 * The checkers that judge the nodes' own state or behaviour, and not only the clients' history. Falsified answers are
 * not what they are meant to find, so their violations do not count as catching the canary.
 */
const notFromHistory = ["crash", "assertions", "availability", "agreement", "ballots", "acknowledged", "invariants"];

/** Of those, the checkers that do not even read the clients' answers. */
const ofNodesAlone = notFromHistory.filter((checker) => checker !== "availability" && checker !== "acknowledged");

/** Whether a violation in a canary's run is certainly the system's own, because no falsified answer can explain it. */
export const isOfSystem = ({ checker }: Pick<Violation, "checker">, outcome: CanaryOutcome | null): boolean =>
  outcome?.falsified === 0 || ofNodesAlone.includes(checker);

/** Reads from a verdict whether the canary of its run was caught. Returns null if the run had no canary. */
export function canaryOf({ checkers, violations }: Pick<Verdict, "checkers" | "violations">): CanaryOutcome | null {
  const details = checkers.find(({ checker }) => checker === checkerName)?.details as CanaryDetails | undefined;
  if (details?.falsified === undefined) return null;

  const { canary, opportunities, staleness, falsified } = details;
  const violation =
    falsified.length === 0 ? undefined : violations.find(({ checker }) => !notFromHistory.includes(checker));
  return {
    canary,
    meaning: canaryKinds[canary].meaning,
    one_in: canaryKinds[canary].oneIn,
    opportunities,
    falsified: falsified.length,
    caught: violation !== undefined,
    caught_by: violation?.checker ?? null,
    staleness,
  };
}
