// Reads the tenures of an election from a history.
//
// Each process is a candidate (extensions/applications/election/workload.ts). Minos asks it again and again whether it believes that it leads,
// and it answers null or the number of its tenure. Such a number is a *yes*. A *tenure* is a series of yeses with one
// number, by which a candidate says that it has led all the time from the first of them to the last:
//
//   answers of one candidate   null   1   1   1   null   2   2   3
//   tenures                          |---------|        |-----| |-|
//
// A restarted candidate may count from 1 again. So a tenure also ends with its session (history/session.ts), and with a
// question that fails, which is all that a client sees of the restart of a service whose belief it passes on.
//
// But such a service may just as well have led on. After an indeterminate question, it even answers as a new process.
// So whatever speaks for the service, and whatever counts as another candidate, goes by the client thread.
import { fieldOf, sessionOf, type History, type JsonValue, type Operation } from "../../../history/index.js";

/** The function by which a candidate is asked. Its input is `{lease_ms}`. */
export const leadsFunction = "leads";
/** The length of a lease, if neither the plan nor the history states one. */
export const defaultLeaseMs = 2_000;

/** A successful operation whose answer is the number of a tenure. */
export type Yes = Operation & { readonly returnNs: number };

export interface Tenure {
  /** The process of the candidate. */
  readonly process: number;
  /** The client thread that asks the candidate. */
  readonly thread: number;
  /** Whether the last answer of that thread was a yes with the same number, so that this may still be that tenure. */
  readonly mayBeResumed: boolean;
  readonly first: Yes;
  /** All yeses of the tenure, beginning with `first`. */
  readonly yeses: Yes[];
}

/** Zero is no number of a tenure, because in many languages it is what a variable holds that was never set. */
const isTenureNumber = (output: JsonValue): boolean => typeof output === "number" && output > 0;

/** Says what is wrong with the form of an answer to `leads`, or returns null. */
export const problemOfLeadsAnswer = (output: JsonValue): string | null =>
  output === null || isTenureNumber(output)
    ? null
    : "leads answers the number of the candidate's tenure, counted from 1, or null if it does not lead";

/** What is wrong with the shape of an operation, or null. */
export function validateElectionOperation({ function: name, input, outcome, output }: Operation): string | null {
  if (name !== leadsFunction) return `function "${name}" is not ${leadsFunction}`;

  const leaseMs = fieldOf(input, "lease_ms");
  if (input !== null && !(typeof leaseMs === "number" && leaseMs > 0)) return "leads takes {lease_ms}, or no input";
  return outcome === "ok" ? problemOfLeadsAnswer(output) : null;
}

export const isYes = (operation: Operation): operation is Yes =>
  operation.outcome === "ok" && operation.output !== null && operation.returnNs !== null;

/** The length of the lease that a candidate was told to use. */
export const leaseNsOf = ({ input }: Operation): number => Number(fieldOf(input, "lease_ms") ?? defaultLeaseMs) * 1e6;

/** The tenures in the operations of one key, which must be in the order of their calls. The oldest comes first. */
export function tenuresIn(operations: Iterable<Operation>, history: History): readonly Tenure[] {
  const tenures: Tenure[] = [];
  /** For each process whose last answer was a yes, the tenure of that yes. */
  const current = new Map<number, Tenure>();
  const lastAnswersByThread = new Map<number, JsonValue>();

  for (const operation of operations) {
    const { process, index, outcome, output } = operation;
    const thread = history.thread(index);
    const mayBeResumed = lastAnswersByThread.get(thread) === output;
    if (outcome === "ok") lastAnswersByThread.set(thread, output);

    if (!isYes(operation)) {
      current.delete(process);
      continue;
    }

    const tenure = current.get(process);
    const goesOn = tenure?.first.output === operation.output && sessionOf(tenure.first) === sessionOf(operation);
    if (goesOn) {
      tenure.yeses.push(operation);
      continue;
    }

    const begun = { process, thread, mayBeResumed, first: operation, yeses: [operation] };
    tenures.push(begun);
    current.set(process, begun);
  }
  return tenures;
}
