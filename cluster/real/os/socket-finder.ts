// Asks the kernel for the sockets of single connections, through a small program of ours (program/sockets.c).
//
// /proc can only list all sockets of the machine. Beside a dozen other clusters those are many thousands, and a node that
// is cut off dials its peers all the time. A search of that list for each connection would take most of the processors.
import { spawn, type ChildProcessByStdio } from "node:child_process";
import type { Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";
import { packageInfo } from "../../../common/index.js";
import type { TcpConnection } from "./operating-system.js";

export const socketsProgram = (architecture: string = process.arch): string =>
  join(packageInfo().root, "cluster/real/os/program", `sockets-${architecture}`);

export class SocketFinder {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  /** The functions that take the answers, in the order of their questions. */
  readonly #waiting: ((inode: string | null) => void)[] = [];
  #hasEnded = false;

  constructor(program = socketsProgram()) {
    // The program is detached, because Minos still needs it after Ctrl-C. It ends when Minos does, with its input.
    this.#child = spawn(program, { stdio: ["pipe", "pipe", "ignore"], detached: true, env: {} });
    const { stdin, stdout } = this.#child;

    this.#child.unref();
    this.#child.on("error", () => this.#end());
    stdin.on("error", () => this.#end());
    stdout.on("close", () => this.#end());
    createInterface({ input: stdout }).on("line", (inode) => this.#waiting.shift()?.(inode));
  }

  /**
   * For each connection, the inode of the socket that has opened it, or "0" if that is closed. The result is null if the
   * program cannot run on this machine, or if its kernel has no such lookup.
   */
  async inodesOf(connections: readonly TcpConnection[]): Promise<readonly string[] | null> {
    if (this.#hasEnded) return null;
    const answers = this.#child.stdout as Socket;

    // The program keeps Minos alive only while a question is open.
    answers.ref();
    this.#child.stdin.write(Buffer.concat(connections.map(questionOf)));
    const inodes = await Promise.all(
      connections.map(() => new Promise<string | null>((take) => this.#waiting.push(take))),
    );
    if (this.#waiting.length === 0) answers.unref();

    return inodes.every((inode) => inode !== null) ? inodes : null;
  }

  #end(): void {
    this.#hasEnded = true;
    for (const take of this.#waiting.splice(0)) take(null);
  }
}

/** The bytes of a `Connection` in program/sockets.c. */
function questionOf({ from, to }: TcpConnection): Buffer {
  const question = Buffer.alloc(12);
  question.set(from.host.split(".").map(Number), 0);
  question.set(to.host.split(".").map(Number), 4);
  question.writeUInt16BE(from.port, 8);
  question.writeUInt16BE(to.port, 10);
  return question;
}
