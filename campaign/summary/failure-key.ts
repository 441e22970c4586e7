// Decides which runs of a hunt on real nodes have ended in the same failure, and so form one find.
//
// Unusual log lines are no part of the key, except for the report of a crash. Few bugs log the same line in each failure, and
// most such lines tell of the fault, such as a reset connection. They would split a bug that several faults provoke.
import { causeOf } from "../../checker/index.js";
import { knownBugsIn, signatureOf } from "../../run/index.js";
import { suspicionOf, type RunSummary } from "../batch/run-summary.js";
import { kindsOfLinesIn, reportsOf } from "./crash-reports.js";
import { decisiveFailureOf } from "./origin.js";

/**
 * A key that is equal for runs with the same failure, and empty for a run without one. A violation that is a known bug,
 * or that the system's documentation allows, decides the key only if the run has no other.
 */
export function failureKeyOf(run: Pick<RunSummary, "valid" | "violations" | "unknown">): string {
  const suspicion = suspicionOf(run);
  if (suspicion !== null) return [suspicion.suspected?.class ?? causeOf(suspicion), ...knownBugsIn([suspicion])].join();

  const { violations = [] } = run;
  // The worst violation that is neither a known bug nor allowed by the system's documentation.
  const worst = violations.find(({ known, documented }) => (known ?? documented) === undefined);
  const decisive = worst ?? violations.find(({ known }) => known === undefined);
  const documentedMessage = decisive?.documented?.message;
  // One split brain shows under many classes, which a plain loss in a failover has too.
  if (decisive?.splitBrain !== undefined) return `split brain ${documentedMessage ?? ""}`;
  if (worst === undefined) return documentedMessage ?? [...knownBugsIn(violations)].join();

  const { fingerprints = [worst.name ?? worst.class], model, site = [] } = signatureOf([worst]);
  // One wrong state shows as a wrong answer in one run, and as a diverged replica in the next.
  if (model !== undefined) return `wrong state of ${model}`;

  // All crashes have the same class. So the key also has the kinds of the log lines that reported the crash.
  const kinds = new Set(kindsOfLinesIn(reportsOf(worst, violations)));
  return `${fingerprints.concat(site).join()} ${[...kinds].toSorted().join()}`;
}

/** The key of a failure, with the broken requests that carried its id. Without a site, those tell two flaws apart. */
export function keyWithRequestsOf(run: Pick<RunSummary, "valid" | "violations" | "unknown">): string {
  const { requests = [], site } = decisiveFailureOf(run)?.window ?? {};
  return [failureKeyOf(run), ...(site === undefined ? requests : [])].join();
}
