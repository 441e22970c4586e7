// The record of the hosts that the resources of a run name to an operator outside it, and its warning in the verdict.
//
// The firewall holds only the pods of the run. An operator in another namespace reads the run's resources, and calls
// whatever they name with its own rights, where Minos can neither see nor refuse that.
import { composeResults, listsOf, resultOf, withWarnings, type Checker } from "../../checker/index.js";
import { defineEvent, isString, object } from "../../history/index.js";

/** A host that a custom resource names, such as `vault.corp.example:8200`. */
export type OperatorCall = {
  /** The kind and the name of the resource. */
  readonly resource: string;
  readonly host: string;
};

export const operatorCall = defineEvent<OperatorCall>({
  what: "operator-call",
  detail: object<OperatorCall>({ resource: isString, host: isString }),
});

/** Returns one sentence for all calls, or none if there are no calls. */
export function describeOperatorCalls(calls: readonly OperatorCall[]): readonly string[] {
  if (calls.length === 0) return [];
  const named = calls.map(({ resource, host }) => `${host} (${resource})`).join(", ");
  return [`an operator outside the run has no firewall, and may contact what its resources name: ${named}`];
}

export const operatorCallChecker: Checker = {
  name: "operator-calls",
  check(run) {
    const warnings = describeOperatorCalls(operatorCall.in(listsOf(run).others).map(({ detail }) => detail));
    return warnings.length === 0 ? composeResults([]) : withWarnings(resultOf(operatorCallChecker.name, []), warnings);
  },
};
