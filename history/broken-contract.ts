// The errors that Minos itself gives to operations. An operation has only one field for its error, so these texts
// are codes of the history format. To reword one would change the verdicts of stored runs.

/** Prefixes of the errors for clients that broke their contract. */
export const brokenContract = {
  late: "the client gave no answer",
  threw: "the client threw",
  exited: "the client exited",
  answered: "the client answered",
} as const;
type BrokenContract = keyof typeof brokenContract;

/** Returns how a client broke its contract, or null if the error is the client's own. */
export function brokenContractIn(error: string): BrokenContract | null {
  const kinds = Object.keys(brokenContract) as BrokenContract[];
  return kinds.find((kind) => error.startsWith(brokenContract[kind])) ?? null;
}

/** Begins the error of an operation that was not sent, because the client's processes were starting or busy. */
export const noProcess = "the client had no free process";

/** Whether the operation may never have left the client, because its process had ended or was not ready. */
export const lackedProcess = (error: string): boolean =>
  brokenContractIn(error) === "exited" || error.startsWith(noProcess);

/** The error of a request to a Maelstrom node whose time ran out. */
export const noReply = "no reply";

/** Begins the error of a write that failed before it was sent. Users' clients may say this too. */
export const notSent = "not sent";
