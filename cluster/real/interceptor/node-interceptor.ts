// Talks to the interceptor of one node: a parent process that can hold the node's system calls and change its clocks.
// contract.ts says what faults use it for, and program/interceptor.c lists the requests and answers.
//
// Each start of the node (an incarnation) runs under a new interceptor process, which connects to a Unix socket in a
// folder that this class owns. Such a connection is a session. The class outlives the sessions, and gives each new one
// the node's clock and any pending order (an instruction to hold the node at a crash point).
//
// The interceptor is Minos' own tool, so the system must never be blamed for it. If the interceptor dies, does not
// answer or cannot keep the clock, the run ends with an error, and the node's exit is not counted as a crash.
import { once } from "node:events";
import { chmodSync, chownSync, closeSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import { createServer, type Server, type Socket } from "node:net";
import { constants } from "node:os";
import { join } from "node:path";
import type { CapabilityName } from "../../capabilities.js";
import { ClusterError, type ClusterEvent } from "../../cluster.js";
import { within, orElse } from "../../../common/index.js";
import type { NodeEnd } from "../../crashes.js";
import { panicAsNotice, type ExpectedExits } from "../../expected-exits.js";
import type { NodeName } from "../../names.js";
import type { ClockTrouble } from "../../parts.js";
import type { LoopDisk } from "../loop-disk.js";
import type { CallError, FailedBytes, InterceptorEvent, InterceptorOrder, Point } from "./contract.js";
import { Interruptions } from "./interruptions.js";
import { NodeClock, obstacleOf, type ClockObstacle, type SharedClock } from "./node-clock.js";
import { NodeThreads } from "./node-threads.js";
import { complaintIn, interceptorFailureCode, interceptorProgram, placeProgram } from "./program.js";

/** An interceptor that takes longer to answer a request has failed. */
const answerWithinMs = 10_000;
/** The limit for the name of a point, and for an incomplete line from the interceptor. */
const maxLineLength = 1_000;

/** For each error: the request that injects it, and how `FailedBytes` names the result. */
const requestsByError = {
  EIO: { request: `fail ${constants.errno.EIO}`, what: "write-failed" },
  ENOSPC: { request: `fail ${constants.errno.ENOSPC}`, what: "write-failed" },
  short: { request: "shorten 0", what: "short" },
  "short-ENOSPC": { request: `shorten ${constants.errno.ENOSPC}`, what: "short" },
} as const;

/** A line from the interceptor: its type, a number and printable text, as in `reached 7 write wal/#.log`. */
const eventLine = /^(\w+) (\d+) ([ -~]{0,200})$/;
/** The answer to `fail` and `shorten`: the offset and count of the bytes that were not written, and the file. */
const failedBytesAnswer = /^(\d+) (\d+) (.+)$/;

/** Where a container mounts the `folder` of its interceptor. */
export const interceptorInside = "/.minos-interceptor";

export interface NodeInterceptorOptions {
  readonly node: NodeName;
  /** A folder for the interceptor's files. `NodeInterceptor` creates it, and `close` removes it. */
  readonly directory: string;
  /** Some of `crash-points`, `clock`, `clock-rate` and `hold-threads`. Only the calls that these need are intercepted. */
  readonly abilities: readonly CapabilityName[];
  /** The faster clock of all nodes. It needs the ability `clock-rate`. Default: the machine's clock. */
  readonly sharedClock?: SharedClock | undefined;
  /** Gets the events about crash points. */
  readonly report: (event: InterceptorEvent) => void;
  /** Is told when the node may exit through no fault of its own. */
  readonly exits: ExpectedExits;
  /** Gets notices and errors for the run. */
  readonly emit: (event: ClusterEvent) => void;
}

/** The connection to one process of the interceptor. */
interface Session {
  readonly socket: Socket;
  /** The unanswered requests by number. Each gets its answer, or false if the interceptor ends first. */
  readonly waiting: Map<number, (result: string | false) => void>;
  /** The order in force: the number of its request, and the point at which a call is held, if one is. */
  order: { readonly number: number; reached?: Point } | null;
  /** The interceptor is paused together with its node, and cannot answer meanwhile. */
  isPaused: boolean;
  /** Whether the interceptor has reported the end of its node. */
  hasEnded: boolean;
}

export class NodeInterceptor {
  /** The folder with the program and its sockets. All users may read it, but the folder above it is private. */
  readonly folder: string;
  /**
   * True if Minos has given the container CAP_SYS_PTRACE only for the interceptor's sake. The interceptor then drops
   * that capability from the node's process.
   */
  isPtraceLent = false;
  /**
   * Set when the whole cluster has booted. If the node's clock turns out not to work before that, Minos refuses to
   * start the run. If that shows only afterwards, the run ends with an error.
   */
  hasBooted = false;
  /** Undefined unless the run may hold threads. */
  readonly threads: NodeThreads | undefined;
  readonly #clock: NodeClock | undefined;
  /** The first reason that was reported why the node's clock cannot work. */
  #obstacle: ClockObstacle | null = null;
  /**
   * The interceptor's reports of programs to which it has refused io_uring, whose time-outs it cannot translate to the
   * node's clock. Most programs then fall back to epoll, so a refusal becomes an obstacle only if the node exits.
   */
  readonly #refusedIoUring = { atBoot: new Set<string>(), later: new Set<string>() };
  /** The bytes of the interceptor's executable, to notice if the copy in `folder` is removed or changed. */
  readonly #program = readFileSync(interceptorProgram());
  /** An open descriptor of `folder`, which gives the sockets in it a short path (see `#listen`). */
  readonly #folderDescriptor: number;
  readonly #servers: Server[] = [];
  #session: Session | null = null;
  /**
   * A socket that is never read. The interceptor receives the node's calls through a descriptor, its seccomp listener,
   * and sends a copy of that descriptor into this socket. The copy keeps the listener open if the interceptor dies.
   * Otherwise all file calls of the node would then fail with ENOSYS.
   */
  #listenerKeeper: Socket | null = null;
  #orderForNextStart: InterceptorOrder | null = null;
  #lastRequestNumber = 0;
  /** Whether Minos is ending the node, so that the end of the interceptor is no failure. */
  #isEndExpected = false;
  /** Whether the user was told that the kernel does not let the interceptor look into a process. */
  #hasReportedDenial = false;
  /** Whether this incarnation may end without blame, because it met an injected error or its interceptor failed. */
  #mayEnd = false;
  #interruptions = new Interruptions();

  constructor(private readonly options: NodeInterceptorOptions) {
    this.folder = join(options.directory, "shared");
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    chmodSync(this.folder, 0o755);
    placeProgram(interceptorProgram(), join(this.folder, "minos-interceptor"));
    this.#folderDescriptor = openSync(this.folder, "r");

    const ask = async (request: string) => this.#session !== null && this.#ask(this.#session, request);
    if (options.abilities.some((name) => name === "clock" || name === "clock-rate"))
      this.#clock = new NodeClock(options.abilities.includes("clock-rate"), ask, options.sharedClock);
    if (options.abilities.includes("hold-threads"))
      this.threads = new NodeThreads(
        async (request) => this.#session && this.#awaitAnswer(this.#session, ask(request)),
      );

    options.exits.addEvidence((node) =>
      node === options.node ? { interruptedCall: this.#interruptions.evidence } : {},
    );
  }

  /**
   * Listens on the two sockets to which each interceptor connects: `orders` for requests and answers, and `safe` for
   * the copy of its seccomp listener (see `#listenerKeeper`). Call this before the node starts.
   */
  async open(): Promise<void> {
    await this.#listen("orders", (socket) => this.#beginSession(socket));
    await this.#listen("safe", (socket) => {
      this.#listenerKeeper?.destroy();
      this.#listenerKeeper = socket;
    });
  }

  /**
   * Lets a local node that runs as another user reach the interceptor's files. `group` is that user's Unix group id.
   */
  admit(group: number): void {
    chownSync(this.options.directory, -1, group);
    chmodSync(this.options.directory, 0o710);
  }

  /** Whether the run needs the node's file calls, for crash points. */
  get watchesFiles(): boolean {
    return this.options.abilities.includes("crash-points");
  }

  /** The arguments to put before the node's command. Give both paths as the node sees them. */
  args(dataDirectory: string, folder = this.folder): readonly string[] {
    return [join(folder, "minos-interceptor"), folder, dataDirectory];
  }

  /** See `Interceptors.arm`. */
  async arm(order: InterceptorOrder): Promise<void> {
    const { point, others = [], skip } = order;
    const isValidPoint = !/\p{Cc}/u.test(point + others.join()) && point.length <= maxLineLength;
    if (!isValidPoint || !Number.isSafeInteger(skip) || skip < 0)
      throw new ClusterError(
        `the crash point ${JSON.stringify(point)} with skip ${skip} is not valid: its name must be one short line, and skip must be a whole number of at least 0`,
      );

    this.#orderForNextStart = order;
    const session = this.#session;
    if (session === null) return;
    // The node may be dead while its socket still looks open. The order then stays for the next start.
    const isTaken = (await this.#awaitAnswer(session, this.#sendOrder(session, order))) !== false;
    if (isTaken && this.#orderForNextStart === order) this.#orderForNextStart = null;
  }

  /** See `Interceptors.fail`. With `disk`, a failed sync loses its data. */
  async fail(error: CallError, disk?: Pick<LoopDisk, "loseUnsynced">, retries = 0): Promise<readonly FailedBytes[]> {
    const session = this.#session;
    const point = session?.order?.reached;
    if (session === null || point === undefined) return [];
    const ask = (request: string) => this.#awaitAnswer(session, this.#ask(session, request));

    // The exit must be expected before the error is injected, because the node may panic at once.
    this.#expectExitAfter(`${error} at ${point}`);

    const isSync = point.startsWith("sync ");
    // The request `mark` chooses the held sync as the one that fails. Its answer is the device and inode of the file,
    // or is empty if the file's data cannot be dropped safely.
    const inode = isSync && disk !== undefined ? await ask("mark") : false;
    const lost = inode === false || inode === "" ? undefined : await disk?.loseUnsynced(inode);

    const { request, what } = requestsByError[error];
    const answer = await ask(what === "short" ? request : `${request} ${retries}`);
    const [, offset, bytes, file] = failedBytesAnswer.exec(String(answer)) ?? [];

    if (file === undefined) return [];
    if (lost !== undefined) return [{ file, what: "sync-failed", ...lost }];
    if (Number(bytes) === 0) return [{ file, what: "call-failed", offset: 0, bytes: 0 }];
    return [{ file, what, offset: Number(offset), bytes: Number(bytes) }];
  }

  /** See `Interceptors.release`. */
  async release(): Promise<void> {
    this.#orderForNextStart = null;
    if (this.#session?.order) await this.#awaitAnswer(this.#session, this.#sendOrder(this.#session, null));
  }

  /** The node's clock. Undefined unless the run has faults of clocks or a faster clock. */
  get clock() {
    const clock = this.#clock;
    const session = this.#session;
    if (clock === undefined) return undefined;

    const awaitChange = async (answer: Promise<string | false>): Promise<void> => {
      await (session ? this.#awaitAnswer(session, answer) : answer);
    };
    return { set: (trouble: ClockTrouble | null) => awaitChange(clock.set(trouble)), observe: () => clock.observe() };
  }

  /** Call this after a power cut. */
  reboot(): void {
    this.#clock?.reboot();
  }

  /** Ends the order in force and any fault of the clock or of threads. */
  async restore(): Promise<void> {
    await this.release();
    await this.clock?.set(null);
    await this.threads?.release();
  }

  /**
   * Why the node's clock cannot work, as far as the boot has shown it, or null. `hasFailed` says that some node did not
   * boot. A refusal of io_uring counts as an obstacle only in that case, and only if this node has exited.
   */
  obstacleAtBoot(hasFailed: boolean): ClockObstacle | null {
    const [refusal] = hasFailed && this.#session === null ? this.#refusedIoUring.atBoot : [];
    return this.#obstacle ?? (refusal === undefined ? null : obstacleOf(this.options.node, refusal));
  }

  /**
   * Calls `pause`, which pauses the node. A thread whose call is held could not be stopped. So the request `rest` first
   * makes such threads begin their calls anew, and the request `work` lets the interceptor hold these calls again.
   */
  async pausing<T>(pause: () => Promise<T>): Promise<T> {
    const session = this.#session;
    if (session === null) return pause();

    this.#interruptions.beforePause();
    await this.#awaitAnswer(session, this.#ask(session, "rest"));
    session.isPaused = true;

    try {
      return await pause();
    } finally {
      void this.#ask(session, "work").then(() => {
        session.isPaused = false;
      });
    }
  }

  /** Call this at the end of a pause, while the node's processes are still stopped. */
  beforeResume(pids: readonly number[]): void {
    this.#interruptions.beforeResume(pids);
  }

  /** Call this before anything that may kill the interceptor with its node. */
  expectEnd(signal: string): void {
    this.#isEndExpected = true;
    // Forget the order, so that a later `release` cannot let the held call run before the kill arrives.
    if (signal === "SIGKILL" && this.#session !== null) {
      this.#session.order = null;
      this.#session.isPaused = false;
    }
  }

  /** Resets the state for a new incarnation. Call this only after the last log lines of the old one were judged. */
  beforeStart(): void {
    this.#endSession();
    this.#mayEnd = false;
    this.#refusedIoUring.later.clear();
    this.threads?.forgetProcesses();
    this.#interruptions = new Interruptions();
    this.#isEndExpected = false;
  }

  /**
   * Call this before an exit or a panic of the node is judged. If the interceptor has caused it, this ends the run with
   * an error, so that the system is not blamed.
   */
  inspect(end: NodeEnd): void {
    const isExit = end.type === "exited";
    const complaint = isExit && end.code === interceptorFailureCode ? complaintIn(end.logTail) : null;
    if (complaint !== null) this.#reportFailure(complaint);

    if (this.#mayEnd || (isExit && end.expected)) return;
    const [refusal] = this.#refusedIoUring.later;
    if (refusal !== undefined) return this.#recordObstacle(refusal);

    // The node is started through the copy of the interceptor's executable in `folder`. If that copy is gone or
    // changed, the node may have exited because it could not be started at all.
    const path = join(this.folder, "minos-interceptor");
    if (isExit && !orElse(false, () => readFileSync(path).equals(this.#program)))
      this.#reportFailure(`has lost its program: ${path} was removed or changed`);
  }

  /** Call this once, when the node is gone. */
  close(): void {
    this.#endSession();
    this.#clock?.stop();
    this.#listenerKeeper?.destroy();
    for (const server of this.#servers) server.close();
    closeSync(this.#folderDescriptor);
    rmSync(this.options.directory, { recursive: true, force: true });
  }

  async #listen(name: string, accept: (socket: Socket) => void): Promise<void> {
    // An error of a connection can be ignored here, because it closes the socket, and `#beginSession` handles that.
    const server = createServer({ pauseOnConnect: true }, (socket) => accept(socket.on("error", () => undefined)));
    this.#servers.push(server);
    // The address of a Unix socket has at most 108 bytes. The path through /proc is short, wherever the folder is.
    await once(server.listen(`/proc/self/fd/${this.#folderDescriptor}/${name}`), "listening");
    server.on("error", ({ message }) => this.#reportFailure(`cannot reach Minos: ${message}`));
    chmodSync(join(this.folder, name), 0o666);
  }

  #endSession(): void {
    this.#session?.socket.destroy();
    this.#session = null;
  }

  #beginSession(socket: Socket): void {
    this.#endSession();
    const session: Session = { socket, waiting: new Map(), order: null, isPaused: false, hasEnded: false };
    this.#session = session;

    let partialLine = "";
    socket.on("data", (chunk) => {
      const lines = (partialLine + chunk.toString("latin1")).split("\n");
      partialLine = (lines.pop() ?? "").slice(0, maxLineLength);
      for (const line of lines) this.#handleLine(session, line);
    });

    // If the interceptor has just ended, a write to it fails, and its unread lines are discarded. The line `ended` may
    // be among them. So after a failed write, a missing `ended` does not prove that the interceptor has died early.
    let mayHaveLostLines = false;
    socket.once("error", ({ syscall }: NodeJS.ErrnoException) => {
      mayHaveLostLines = syscall === "write";
    });
    socket.resume().once("close", () => {
      for (const settle of session.waiting.values()) settle(false);
      if (this.#session !== session) return;
      this.#session = null;
      if (!session.hasEnded && !this.#isEndExpected && !mayHaveLostLines)
        this.#reportFailure("has ended before its node");
    });

    void this.#sendOrder(session, this.#orderForNextStart);
    this.#orderForNextStart = null;
    this.#clock?.handOver();
    if (this.threads?.whyNotTraced === null) void this.#ask(session, "follow-threads");
    void this.#ask(session, `start ${Number(this.watchesFiles)} ${Number(this.isPtraceLent)}`);
    if (this.threads) void this.#ask(session, this.threads.request);
  }

  /** Handles one event or answer from the interceptor. program/orders.h lists them. */
  #handleLine(session: Session, line: string): void {
    const { node, report, emit } = this.options;
    const [, type, digits, text = ""] = eventLine.exec(line) ?? [];
    const number = Number(digits);

    switch (type) {
      case "seen":
        report({ type: "seen", node, point: text });
        break;
      case "reached":
        if (session.order?.number !== number) break;
        session.order.reached = text;
        report({ type: "reached", node, point: text });
        break;
      // The number says whether the node has a signal handler that makes an interrupted call fail (interruptions.ts).
      case "handlers":
        this.#interruptions.canFail = number > 0;
        break;
      case "interrupted":
        if (this.#interruptions.note(text) && !this.#isEndExpected) {
          const detail = `a signal interrupted a call of ${node} that waited for the interceptor`;
          emit({ type: "notice", detail, cause: "call-interrupted" });
        }
        break;
      case "unable":
        if (text.startsWith("io_uring ")) this.#recordRefusedIoUring(text);
        else if (!this.#isEndExpected) this.#recordObstacle(text);
        break;
      case "program":
        this.threads?.noteProcess(number, text);
        break;
      case "held":
        this.threads?.noteHold(text);
        break;
      case "stuck":
        this.#reportFailure("cannot remove a breakpoint, because Linux hides the memory of a process");
        break;
      case "ended":
        session.hasEnded = true;
        break;
      case "done":
        session.waiting.get(number)?.(text);
        session.waiting.delete(number);
        break;
      case "denied":
        if (this.#hasReportedDenial) break;
        this.#hasReportedDenial = true;
        emit({
          type: "notice",
          detail: `the interceptor of ${node} may not look into a process, and misses its crash points`,
        });
        break;
      default:
        break;
    }
  }

  /**
   * Records that a program was refused io_uring. If the same program was refused during the boot and has come up
   * nevertheless, it does not need io_uring. A later refusal then explains no exit, and is not recorded.
   */
  #recordRefusedIoUring(report: string): void {
    const { atBoot, later } = this.#refusedIoUring;
    if (atBoot.has(report)) return;
    if (this.hasBooted) later.add(report);
    else atBoot.add(report);
  }

  /**
   * Records why the node's clock cannot work. After the boot this ends the run, because even a correct node could fail
   * if only some of its waits follow its clock.
   */
  #recordObstacle(report: string): void {
    if (this.#clock === undefined)
      return void this.#reportFailure(`cannot follow the node's threads: ${obstacleOf(this.options.node, report).why}`);

    this.#obstacle ??= obstacleOf(this.options.node, report);
    const { why, advice } = this.#obstacle;
    if (this.hasBooted) this.#reportFailure(`cannot keep the node's clock: ${why}; ${advice}`);
  }

  /** Replaces the session's order, or ends it with null. */
  #sendOrder(session: Session, order: InterceptorOrder | null): Promise<string | false> {
    const points = [order?.point, ...(order?.others ?? [])].join("\t");
    const request = order === null ? "release" : `${order.act} ${order.skip} ${points}`;
    const answer = this.#ask(session, request);
    session.order = order && { number: this.#lastRequestNumber };
    return answer;
  }

  /** Sends a request. Resolves to its answer, or to false if the interceptor ends first. */
  #ask({ socket, waiting }: Session, request: string): Promise<string | false> {
    const number = ++this.#lastRequestNumber;
    if (!socket.writable) return Promise.resolve(false);
    socket.write(`${number} ${request}\n`);
    return new Promise((resolve) => waiting.set(number, resolve));
  }

  /**
   * Waits for an answer, which is false if the interceptor has ended. A paused interceptor cannot answer, so this
   * returns "" for it at once. That is safe: when it resumes, it reads the waiting requests before it lets another call
   * of the node pass.
   */
  async #awaitAnswer({ isPaused }: Session, pendingAnswer: Promise<string | false>): Promise<string | false> {
    const answer = isPaused ? "" : await within(answerWithinMs, pendingAnswer);
    if (answer === null) throw new ClusterError(this.#reportFailure(`gave no answer within ${answerWithinMs} ms`));
    return answer;
  }

  /** Excuses any exit or panic of this incarnation. `cause` says why, for the notice about a panic. */
  #expectExitAfter(cause: string): void {
    const { exits, node } = this.options;
    this.#mayEnd = true;
    exits.expectExit(node, {
      cause: "interceptor",
      until: () => !this.#mayEnd,
      report: panicAsNotice(`after ${cause}`),
    });
  }

  /** Ends the run with an error about the interceptor, and returns the message. */
  #reportFailure(problem: string): string {
    const detail = `the interceptor of ${this.options.node} ${problem}`;
    this.#expectExitAfter("the failure of its interceptor");
    this.options.emit({ type: "error", detail, endsRun: true });
    return detail;
  }
}
