// Some workloads have two forms. The cas form builds its objects, such as sets, out of get, put and cas. The native
// form calls a system's own functions for them, such as `set-add`. The option `form` chooses, and by default the
// functions of the client decide.
//
// Other workloads call cas, but can do without it, as `deletes` can. Such a workload has a form `withoutCas`, which runs
// if the client lacks that function.
import { composeResults, resultOf, resultsOf, type Checker } from "../checker/index.js";
import { combineWorkloads, ownOptionsOf } from "./combined.js";
import { oneOf } from "./options.js";
import type { Workload, WorkloadOptions } from "./workload.js";

export const formOption = oneOf(
  "form",
  ["auto", "native", "cas"],
  "`native`, `cas` or `auto`: [how the objects are built](#native-forms)",
);

/**
 * Returns the form of a workload that is to run on a system with these `functions`. A client that has only some of the
 * native functions gets the native form too, so that the user gets an error which names the missing ones.
 */
export function formOf(
  workload: Workload,
  { functions }: { readonly functions: readonly string[] },
  options: WorkloadOptions["own"] = {},
): Workload {
  const { native, withoutCas, parts } = workload;
  if (parts !== undefined)
    return combineWorkloads(parts.map((part) => formOf(part, { functions }, ownOptionsOf(part, options))));

  if (withoutCas !== undefined && !functions.includes("cas")) return withoutCas;

  const { form = "auto" } = options;
  if (native === undefined || form === "cas") return workload;

  const hasNativeFunction = native.functions.some((name) => functions.includes(name));
  return form === "native" || hasNativeFunction ? native : workload;
}

/**
 * Wraps a checker so that the verdict has `message`, which says which form has run. The message is added as an extra,
 * valid result. A verdict with a violation does not show the messages of valid results, so `message` is also appended
 * to the first violation of each result.
 */
export function withFormMessage(checker: Checker, message: string): Checker {
  return {
    ...checker,
    model: checker.model,
    check(run) {
      const results = resultsOf(checker, run).map((result) => {
        const violations = result.violations.map((violation, index) =>
          index === 0 ? { ...violation, message: `${violation.message} ${message}` } : violation,
        );
        return { ...result, violations };
      });
      return composeResults([...results, { ...resultOf("form", []), message }]);
    },
  };
}
