// Learns from the kernel how the processes inside the nodes end, through a small program of ours (program/exits.c).
//
// Normally only a parent learns the exit status of a process, so a supervisor hides the crashes of its workers. Linux
// also announces each fork and exit to a listener, without tracing the process or changing anything in its node.
import { spawn, type ChildProcess } from "node:child_process";
import type { Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { packageInfo, shared } from "../../../common/index.js";
import { steadyUnixMs } from "../log-times.js";
import { ProcessTree } from "./process-tree.js";

export const exitsProgram = (architecture: string = process.arch): string =>
  join(packageInfo().root, "cluster/real/exits/program", `exits-${architecture}`);

const readyWithinMs = 10_000;

export class ExitFeed {
  readonly tree = new ProcessTree(steadyUnixMs() - Number(process.hrtime.bigint()) / 1e6);
  /** A clause that says why exits may be missing from the tree. Undefined while the kernel reports all of them. */
  whyUnseen: string | undefined =
    "only Linux reports that, outside of a container, and before version 6.6 only to root";
  #child: ChildProcess | undefined;

  /** Call this before any node starts. Resolves also if this machine reports no exits. */
  async open(program = exitsProgram()): Promise<void> {
    if (process.platform !== "linux") return;

    // The program is detached, because Minos still needs it after Ctrl-C. It ends when Minos does, with its input.
    const child = spawn(program, { stdio: ["pipe", "pipe", "ignore"], detached: true, env: {} });
    this.#child = child;
    child.unref();

    await new Promise<void>((resolve) => {
      setTimeout(resolve, readyWithinMs).unref();
      child.on("error", () => resolve());
      child.stdout.on("close", () => {
        if (!child.killed) this.whyUnseen ??= "the program that listens to the kernel has ended";
        resolve();
      });
      createInterface({ input: child.stdout }).on("line", (line) => {
        this.#take(line);
        resolve();
      });
    });
    (child.stdout as Socket).unref();
  }

  #take(line: string): void {
    if (line === "ready") this.whyUnseen = undefined;
    else if (line === "lost") this.whyUnseen = "the kernel has dropped some of its reports";
    else this.tree.take(line);
  }

  close(): void {
    this.#child?.kill("SIGKILL");
  }
}

/** The feed of this process. It covers the whole machine, so all clusters share it until it has missed an exit. */
export const leaseExitFeed = shared({
  open() {
    const feed = new ExitFeed();
    const opening = { feed, hasOpened: false, opened: feed.open() };
    void opening.opened.then(() => {
      opening.hasOpened = true;
    });
    return opening;
  },
  close: ({ feed }) => feed.close(),
  isBroken: ({ feed, hasOpened }) => hasOpened && feed.whyUnseen !== undefined,
});
