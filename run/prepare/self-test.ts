// The contract of the extension that tests the test. In a run of a self-test, the clients falsify some answers, and the
// checkers must notice that. The base knows only that the violation of such a run is no bug of the system. It tells
// such a run by the field `canary` of its plan, which names the way to falsify.
import type * as v from "valibot";
import type { Verdict } from "../../checker/index.js";
import { installedExtensions, UsageError } from "../../common/index.js";
import type { CompleteTest } from "./test.js";

export interface SelfTest {
  /** The ways to falsify answers, which `--canary` takes. */
  readonly names: readonly string[];
  /** The test, with clients that falsify answers in the named way. Throws UsageError if that way does not suit it. */
  apply(test: CompleteTest, name: string): CompleteTest;
  /** What a run has shown, as the field `canary` of its JSON output. Null for a run without falsified answers. */
  outcomeOf(verdict: Verdict): object | null;
  /** Checks an outcome that is read from a file. */
  readonly outcomeSchema: v.GenericSchema;
}

/** The installed self-test, if there is one. A folder above `run/` asks for the wider contract that it declares. */
export const installedSelfTest = <Contract extends SelfTest = SelfTest>(): Contract | undefined =>
  installedExtensions<{ readonly selfTest: Contract }>().find(({ selfTest }) => selfTest !== undefined)?.selfTest;

/** Like `installedSelfTest`, for a plan or a campaign that asks for it. Throws UsageError if there is none. */
export function requireSelfTest<Contract extends SelfTest = SelfTest>(): Contract {
  const selfTest = installedSelfTest<Contract>();
  if (selfTest === undefined)
    throw new UsageError("--canary needs an extension that falsifies answers, and none is installed");
  return selfTest;
}
