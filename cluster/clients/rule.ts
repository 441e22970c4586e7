// The contract for a rule that the user has written into a client command (docs/applications.md#a-rule-of-your-own). Such a client draws the
// operations and judges their history, so the user needs no JavaScript. extensions/applications/rule/ makes a workload of it, and
// command/rule-process.ts speaks the protocol.
import type { Operation, Phase, RuleJudgement } from "../../history/index.js";
import type { ClientReply, ClientRequest } from "../client.js";

/** The operation by which Minos asks whether the system has finished its work in the background. */
export const settledFunction = "settled";

/** What a client with a rule has said about it in its answer to `describe`. */
export interface DescribedRule {
  /** The client's functions that change nothing. */
  readonly reads: readonly string[];
  /** Whether the client draws the operations. Otherwise Minos does. */
  readonly draws: boolean;
  /** Whether the client answers `settled`. */
  readonly settles: boolean;
}

/** What a rule may look at when it draws an operation. */
export interface DrawPrompt {
  /** The number of earlier draws. */
  readonly count: number;
  /** A new number for each draw, which follows from the run's seed. */
  readonly seed: number;
  /** The suggested key. */
  readonly key: string;
  readonly keys: readonly string[];
  /** The drawn operations that have ended since the last draw. */
  readonly completed: readonly (ClientRequest & Pick<ClientReply, "outcome" | "output">)[];
}

/** The process that draws and judges for one run. */
export interface ClientRule {
  /** Draws the next operation. If the rule fails, this ends the run with its error, and resolves to null. */
  draw(prompt: DrawPrompt): Promise<ClientRequest | null>;
  /** Judges all operations of the run, in the order of their calls. Never rejects. */
  judge(
    operations: readonly (Operation & { readonly phase?: Phase | undefined })[],
    limitMs: number,
  ): Promise<RuleJudgement>;
}
