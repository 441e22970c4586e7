// The types that the files of this folder share, and helpers for their sentences. A step is one numbered sentence of
// the explanation of a violation (`causal-trace.ts`). A breach is a broken rule of consensus (`breaches.ts`).
import type { TracedCommand, TraceEvent } from "../../../cluster/index.js";
import type { Holding } from "./replicas.js";

/** The trace events of one kind. */
export type TraceEventOf<What extends TraceEvent["what"]> = Extract<TraceEvent, { readonly what: What }>;

/**
 * Whether an event belongs to a request: the client sends it, the node gets it, the node answers, the answer arrives.
 */
export const isClientEvent = (event: TraceEvent): event is TraceEventOf<"ask" | "asked" | "answer" | "answered"> =>
  event.what === "ask" || event.what === "asked" || event.what === "answer" || event.what === "answered";

/** One sentence of a causal trace, with the moment and the node that it is about. */
export interface TraceStep {
  readonly timeNs: number;
  readonly node: string | null;
  /** `wrong` marks a breach or a wrong answer. `step` is anything else that a node did. */
  readonly kind: "wrong" | "step" | "fault" | "client" | "log";
  readonly text: string;
  /** The ids of the messages that the step is about. The diagram draws them bold. */
  readonly messages: readonly number[];
  /** The log entry, counted from 1, that the node decides (commits) in this step. */
  readonly decides?: number;
  /** The client's thread, for the kind `client`. */
  readonly thread?: number;
}

/**
 * The ways in which a node can break a rule; `breaches.ts` lists the rules. A deposed leader is one that a newer leader
 * has replaced. `an invariant` is any rule that the simulation itself checks.
 */
export type Rule =
  | "obeyed a deposed leader"
  | "decided without a quorum"
  | "answered without a quorum"
  | "answered without the log"
  | "decided two different commands"
  | "lost what was acknowledged"
  | "an invariant";

/** A moment at which a node broke a rule of consensus. */
export interface Breach {
  readonly rule: Rule;
  readonly timeNs: number;
  readonly node: string | null;
  /** The commands that are involved. */
  readonly commands: readonly TracedCommand[];
  /** The steps that led to the breach, in order of time. The last one is the breach itself. */
  readonly steps: readonly TraceStep[];
}

export const step = (
  timeNs: number,
  node: string | null,
  text: string,
  messages: readonly number[] = [],
): TraceStep => ({
  timeNs,
  node,
  kind: "step",
  text,
  messages,
});

export const electionStep = (timeNs: number, node: string | null, ballot: string): TraceStep =>
  step(timeNs, node, `${node ?? ""} becomes leader: a majority has promised its ballot ${ballot}.`);

/** A command in quotation marks. If the command has no request id, its attempt id is added, to tell it from others. */
export function quoted({ text, request, id }: TracedCommand): string {
  const idNote = request === null && id !== null ? ` (${id})` : "";
  return `“${text}${idNote}”`;
}

/** A node, and whether its disk has a command. */
export interface Holder {
  readonly node: string;
  readonly holds: Holding;
}

/** A clause that says on which disks a command is. A disk that only may have it is not stated to have it. */
export function onDisk(holders: readonly Holder[]): string {
  if (holders.length === 0) return "it is on no disk";
  const names = new Intl.ListFormat("en-GB").format(holders.map(({ node }) => node));
  return holders.every(({ holds }) => holds === "yes")
    ? `it is on the disk of ${names} only`
    : `it is on no disk but perhaps that of ${names}`;
}
