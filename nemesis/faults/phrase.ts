// What a kind of fault gets in order to word its phrase in the story of a violation, as in "At 5.000 s, Minos *paused n1
// for 500 ms*". The report gathers these parts from the history (`reports/story/fault-phrases.ts`).
import type { FaultEvidence, FaultStage } from "../../history/index.js";

/** What the history has recorded of one fault. */
export interface ToldFault {
  /** Nodes, such as `n1`, or directed links, such as `n2>n1`. */
  readonly targets: readonly string[];
  /** What Minos observed at each stage of the fault. */
  readonly evidence: readonly { readonly stage: FaultStage; readonly evidence: FaultEvidence }[];
}

/** The parts of the phrase for faults of one kind that are told as one, such as the delays of several links. */
export interface PhraseParts {
  /** The nodes at which the faults were aimed, as in `n1 and n2`. */
  readonly nodes: string;
  /** The traffic that the faults hit, as in `the messages from n1 to n2 and n3`. */
  readonly messages: string;
  /** The measured length, as in `for 500 ms`. */
  readonly lasting: string;
  /** One record for each of the faults, in their order. */
  readonly records: readonly ToldFault[];

  // The report writes lists and numbers in one way throughout, so a phrase borrows its functions.
  /** Joins distinct items, as in `n1, n2, and n3`. */
  readonly listed: (items: readonly string[]) => string;
  /** Joins distinct names in their natural order, in which n2 comes before n10. */
  readonly listedByName: (names: readonly string[]) => string;
  /** A count with its noun, as in `3 bytes`. */
  readonly plural: (count: number, noun: string) => string;
}

/** Joins the values of one field in faults that are told as one, as in `20 or 40`. Empty if none has the field. */
export const alternatives = (values: readonly (string | number | undefined)[]): string =>
  [...new Set(values)].filter((value) => value !== undefined).join(" or ");

/** What Minos saw at each node when it confirmed a fault. */
export function evidenceByNode(record: ToldFault | undefined): NonNullable<FaultEvidence["nodes"]> {
  return record?.evidence.find(({ stage }) => stage === "confirmed-on")?.evidence.nodes ?? {};
}

/** The file call at which the first of the faults came, such as `sync wal/#.wal`, if its evidence names one. */
export function fileCallOf({ records }: PhraseParts): string | undefined {
  const ofNodes = Object.values(evidenceByNode(records[0]));
  return ofNodes.map((ofNode) => ofNode.crash_point ?? ofNode.held_call).find((call) => call !== undefined);
}
