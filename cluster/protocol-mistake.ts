// What a program on standard input and output can do wrong, apart from giving wrong answers.
import type { NodeName } from "./names.js";

export interface ProtocolMistake {
  readonly node: NodeName;
  /** All end the run, except `no-reply`: a correct node may be unable to answer a request. */
  readonly mistake:
    | "not-json"
    | "not-a-message"
    | "unknown-name"
    | "wrong-reply"
    | "wrong-id"
    | "no-setup"
    | "no-reply";
  /** Shows the line, and the message that was expected. */
  readonly sentence: string;
  /** The client's thread and the type of its request, if the mistake concerns one. */
  readonly thread: number | null;
  readonly request: string | null;
}
