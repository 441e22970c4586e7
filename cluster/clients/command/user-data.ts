// Refuses the values and the names of a client that would not pass through Minos unchanged.
//
// Minos hands a client's values on to its rule, to its next request and to the comparison of replicas. If it rounded two
// order numbers of 64 bits to the same double on the way, the rule would accuse a correct system. And if it took the
// application's function `status` for the request of that name, the load would never call that function, and a run
// would be valid without having looked. A refusal costs the user one line, such as a conversion to a string.
import { inexactJson, transactFunction, transactionFunction, logTransaction } from "../../../history/index.js";
import { settledFunction } from "../../index.js";

/** The requests that a client with a rule answers because of that rule. */
const partsOfRule = ["draw", settledFunction, "judge"];
/** Requests that belong to the protocol itself. A client lists them among its functions, but no workload calls them. */
export const protocolFunctions = ["describe", "open", "setup", "status", "digest", "admin", ...partsOfRule];
/** Minos takes the inputs and outputs of these functions apart under any workload, for example to find their keys. */
const interpretedFunctions = ["cas", transactionFunction, transactFunction, logTransaction];

/** What is left of bytes that are not UTF-8, after Minos has decoded them, or after Go has encoded them as JSON. */
const replacementCharacter = /\uFFFD|\\ufffd/;

/** A double holds some larger integers too. They are refused all the same, so that a test does not fail only by chance. */
function hasLargeNumber(value: unknown): boolean {
  if (typeof value === "number") return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  return typeof value === "object" && value !== null && Object.values(value).some(hasLargeNumber);
}

/** Says what Minos would change in a line of JSON, whose parsed form is `value`. Returns null if it changes nothing. */
export function problemOfValues(line: string, value: unknown): string | null {
  const inexact = inexactJson(line, value);
  if (inexact !== null) return `which Minos cannot pass on unchanged: ${inexact.problem}`;
  if (hasLargeNumber(value)) return "but a number beyond 53 bits may lose digits; write it as a string";
  if (replacementCharacter.test(line)) return "but some of its bytes are not UTF-8; write binary data as hex";
  return null;
}

/** The advice for an operation of the application that has the name of a request of the protocol. */
export const adviceToRename = (name: string): string =>
  `"${name}" is a request of Minos, which the load never calls. Give your operation another name`;

/** Says which name of a client with a rule may mean something else to Minos than to the user, or returns null. */
export function problemOfNames(functions: readonly string[], reads: readonly string[]): string | null {
  const interpreted = functions.find((name) => interpretedFunctions.includes(name));
  if (interpreted !== undefined)
    return `but Minos gives the values of "${interpreted}" a meaning of its own. Give your operation another name`;

  const requests = functions.filter((name) => protocolFunctions.includes(name));
  const operation = requests.find((name, index) => reads.includes(name) || requests.indexOf(name) < index);
  if (operation !== undefined) return `but ${adviceToRename(operation)}`;

  // A rule that draws shows which functions are its operations, and rule-process.ts refuses the draw of a request.
  const unclear = functions.includes("draw") ? undefined : requests.find((name) => !partsOfRule.includes(name));
  if (unclear === undefined) return null;
  return `but ${adviceToRename(unclear)}. If you do mean that request, let a function "draw" choose the operations`;
}
