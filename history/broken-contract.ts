// How a history shows that a client broke its contract.

/** Prefixes of the errors for clients that broke their contract. Histories store only the text. */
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
