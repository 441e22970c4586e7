// The interface between a cluster of programs and one of its nodes. A node is a real process (node-program.ts), or runs
// in virtual time (extensions/maelstrom/virtual/node.ts).
import type { ClusterEvent, NodeName, ProcessObservation } from "../../../cluster/index.js";

/** What the router needs of a node to deliver messages to it. */
export interface Inbox {
  readonly isRunning: boolean;
  /** The size of the input that the program has not read yet. */
  readonly unreadBytes: number;
  /** What the program has written since its last line break. */
  readonly unfinishedLine: string;
  /** Writes a line to the program's standard input, and adds the line break. */
  write(line: string): void;
}

export interface ProgramNode extends Inbox {
  /** Starts the program. Rejects with ClusterError if it runs already. */
  start(): Promise<void>;
  end(signal: "SIGKILL" | "SIGTERM"): void;
  pause(): Promise<void>;
  resume(): void;
  /** The name of a file in which the program seems to keep its state, if it has one. */
  stateFile(): string | undefined;
  observe(): Promise<ProcessObservation>;
}

/** What a node tells its cluster. */
export interface NodeHooks {
  readonly node: NodeName;
  emit(event: ClusterEvent): void;
  /** Receives each line of standard output, without its line break. */
  onLine(line: string): void;
  /** Is called if the output grows beyond `maxLineBytes` without a line break. `begun` is that unfinished line. */
  onEndlessLine(begun: string): void;
  /** Receives each piece of standard error. */
  onError(text: string): void;
}

export const maxLineBytes = 32 * 2 ** 20;

/** Splits the standard output of a node into lines. Each start of the node needs a new instance. */
export class OutputLines {
  /** The output since the last line break. */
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
