// What a cluster needs of one node, whether that is a process or runs in virtual time.
import type { ClusterEvent, NodeName, ProcessObservation } from "../../cluster/index.js";

/** The input of a node. */
export interface Inbox {
  readonly isRunning: boolean;
  /** Input that the program has not read. */
  readonly unreadBytes: number;
  /** Output that waits for the end of its line. */
  readonly unfinishedLine: string;
  write(line: string): void;
}

export interface ProgramNode extends Inbox {
  /** Rejects with ClusterError if it runs already. */
  start(): Promise<void>;
  end(signal: "SIGKILL" | "SIGTERM"): void;
  pause(): Promise<void>;
  resume(): void;
  /** The name of a file in which the program seems to keep its state. */
  stateFile(): string | undefined;
  observe(): Promise<ProcessObservation>;
}

/** What a node tells its cluster. */
export interface NodeHooks {
  readonly node: NodeName;
  emit(event: ClusterEvent): void;
  /** A line of standard output, without its end. */
  onLine(line: string): void;
  /** The output has grown beyond `maxLineBytes` without the end of a line. */
  onEndlessLine(begun: string): void;
  /** A piece of standard error. */
  onError(text: string): void;
}

export const maxLineBytes = 32 * 2 ** 20;

/** Splits the standard output of one incarnation of a node into lines. */
export class OutputLines {
  unfinished = "";

  constructor(private readonly hooks: Pick<NodeHooks, "onLine" | "onEndlessLine">) {}

  read(text: string): void {
    let from = 0;
    for (let end = text.indexOf("\n"); end !== -1; end = text.indexOf("\n", from)) {
      const line = this.unfinished + text.slice(from, end);
      this.unfinished = "";
      from = end + 1;
      this.hooks.onLine(line);
    }
    this.unfinished += text.slice(from);
    if (this.unfinished.length <= maxLineBytes) return;
    this.hooks.onEndlessLine(this.unfinished);
    this.unfinished = "";
  }
}
