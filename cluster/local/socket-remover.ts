// Removes the TCP sockets of a local node whose power is cut.
//
// After a kill, the kernel carries on with a process's connections, and keeps their ports for a minute. That is right
// for the fault `kill`. But a machine without power sends nothing more, and boots without sockets. Local nodes have no
// network namespace that Minos could replace, so a helper process (cluster/scripts/socket-remover.pl) destroys the
// node's sockets one by one.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { perlProgram } from "../../common/index.js";
import { findProgram, oneAtATime, parseLeftover, type NodeName, type ResetResult } from "../index.js";

const answerWithinMs = 10_000;

export class SocketRemover {
  /** The helper ends when its input closes, and so also when Minos dies. It is detached, so that Ctrl-C spares it. */
  readonly #helper = spawn(findProgram("perl") ?? "perl", ["-e", helperProgram()], {
    detached: true,
    env: {},
    stdio: ["pipe", "pipe", "ignore"],
  });
  readonly #answers = createInterface({ input: this.#helper.stdout })[Symbol.asyncIterator]();
  readonly #inTurn = oneAtATime();

  constructor() {
    // A helper that has failed gives no answer, which `#ask` notices.
    this.#helper.on("error", () => undefined);
    this.#helper.stdin.on("error", () => undefined);
  }

  /** Notes which sockets are the node's. Call this just before the kill, because only a living process shows them. */
  async note(node: NodeName, pids: readonly number[]): Promise<void> {
    await this.#ask("note", node, ...pids);
  }

  /** Destroys what remains of the noted sockets, and of all at the node's own ports. Call this after its exit. */
  async destroy(node: NodeName, ports: readonly number[]): Promise<ResetResult> {
    const remaining = await this.#ask("destroy", node, ...ports);
    return remaining === null ? "any-socket" : remaining.map(parseLeftover);
  }

  close(): void {
    this.#helper.kill("SIGKILL");
  }

  /** Returns the fields of the answer, or null if the request has failed. */
  #ask(...request: readonly (string | number)[]): Promise<readonly string[] | null> {
    return this.#inTurn(async () => {
      this.#helper.stdin.write(`${request.join(" ")}\n`);
      // Ending a silent helper also ends its output, and keeps a late answer from being taken for the next one.
      const timer = setTimeout(() => this.close(), answerWithinMs);
      const { value: line = "" } = await this.#answers.next();
      clearTimeout(timer);

      const [status, ...fields] = line.split(" ");
      return status === "ok" ? fields : null;
    });
  }
}

function helperProgram(): string {
  return perlProgram(
    "cluster/scripts/netlink.pl",
    "cluster/scripts/tcp-sockets.pl",
    "cluster/scripts/socket-remover.pl",
  );
}
