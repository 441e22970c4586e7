// The contract of the extension that tests the test. In a run of a self-test, the clients falsify some answers, and the
// checkers must notice that. The base knows only that the violation of such a run is no bug of the system. It tells
// such a run by the field `canary` of its plan, which names the way to falsify.
import type * as v from "valibot";
import type { Verdict } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import { installedExtensions, UsageError } from "../../common/index.js";
import type { CompleteTest } from "./test.js";

/** A system whose clients falsify answers in one way. It keeps the state of its latest run, so it makes one at a time. */
export interface FalsifiedSystem {
  readonly name: string;
  /** The bug that the false answers imitate, in a few words. */
  readonly meaning: string;
  readonly system: System;
}

/** Whether the checkers have noticed the false answers of a run. The extension may add fields. */
export interface SelfTestOutcome {
  /** How many answers were falsified. */
  readonly falsified: number;
  readonly caught: boolean;
  /** The name of the checker that caught them. */
  readonly caught_by: string | null;
}

export interface SelfTest {
  /** The ways to falsify answers, which `--canary` takes. */
  readonly names: readonly string[];
  /** The test, with clients that falsify answers in the named way. Throws UsageError if that way does not suit it. */
  apply(test: CompleteTest, name: string): CompleteTest;
  /** The system once for each way that suits a workload with these functions, and this model of consistency. */
  falsifiedSystems(system: System, functions: readonly string[], consistency?: string): readonly FalsifiedSystem[];
  /** What a run has shown, as the field `canary` of its JSON output. Null for a run without falsified answers. */
  outcomeOf(verdict: Verdict): SelfTestOutcome | null;
  /** Checks an outcome that is read from a file. */
  readonly outcomeSchema: v.GenericSchema;
}

export const installedSelfTest = (): SelfTest | undefined =>
  installedExtensions<{ readonly selfTest: SelfTest }>().flatMap(({ selfTest }) => selfTest ?? [])[0];

/** Throws the UsageError for a plan or a campaign that asks for a self-test, although none is installed. */
export function refuseSelfTest(): never {
  throw new UsageError("--canary needs an extension that falsifies answers, and none is installed");
}

export const requireSelfTest = (): SelfTest => installedSelfTest() ?? refuseSelfTest();
