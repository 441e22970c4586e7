// The errors that Minos itself gives to operations, as opposed to those that a system or its client reports.
//
// A client's *contract* is to answer each operation with an outcome, within its time-out. The verdict must tell a
// client that broke its contract from a system that failed. An operation has only one field for its error, so the texts
// below serve as codes of the history format. Do not reword them: the stored histories of earlier runs would get other
// verdicts.

/** Prefixes of the errors for clients that broke their contract. */
export const brokenContract = {
  late: "the client gave no answer",
  threw: "the client threw",
  exited: "the client exited",
  /** The answer was not an outcome. */
  answered: "the client answered",
} as const;
type BrokenContract = keyof typeof brokenContract;

/** How a client broke its contract. Null if the error has none of these prefixes, as with the client's own errors. */
export function brokenContractIn(error: string): BrokenContract | null {
  const kinds = Object.keys(brokenContract) as BrokenContract[];
  return kinds.find((kind) => error.startsWith(brokenContract[kind])) ?? null;
}

/**
 * A client that is an external command runs as a pool of processes. This text begins the error of an operation that was
 * not sent, because all of those processes were still starting or were busy.
 */
export const noProcess = "the client had no free process";

/**
 * Whether an operation with this error may never have been sent, because the client's process had ended or was busy.
 */
export const lackedProcess = (error: string): boolean =>
  brokenContractIn(error) === "exited" || error.startsWith(noProcess);

/** The error of a request to a Maelstrom node whose time ran out. */
export const noReply = "no reply";

/** Begins the error of a write that failed before it was sent. Users' clients may say this too. */
export const notSent = "not sent";
