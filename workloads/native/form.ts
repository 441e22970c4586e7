// Some workloads have two forms: one builds its objects by cas, and one calls a system's own functions.
import { composed, resultOf, resultsOf, type Checker } from "../../checker/index.js";
import { oneOf } from "../options.js";
import type { Workload, WorkloadOptions } from "../workload.js";

export const formOption = oneOf(
  "form",
  ["auto", "native", "cas"],
  "`native` calls the system's own functions, `cas` builds the objects by cas, and `auto` is `native` if the client has any of its functions",
);

/** The form that runs. A client with only some native functions gets that form too, so a run names what it lacks. */
export function formOf(
  workload: Workload,
  { functions }: { readonly functions: readonly string[] },
  { form = "auto" }: WorkloadOptions["own"] = {},
): Workload {
  const { native } = workload;
  if (native === undefined || form === "cas") return workload;
  return form === "native" || native.functions.some((name) => functions.includes(name)) ? native : workload;
}

/** Adds a sentence about the form to the verdict. A violation ends with it, because only a valid verdict quotes results. */
export const sayingForm = (checker: Checker, message: string): Checker => ({
  ...checker,
  model: checker.model,
  check: (run) =>
    composed([
      ...resultsOf(checker, run).map((result) => ({
        ...result,
        violations: result.violations.map((one, at) =>
          at > 0 ? one : { ...one, message: `${one.message} ${message}` },
        ),
      })),
      { ...resultOf("form", []), message },
    ]),
});
