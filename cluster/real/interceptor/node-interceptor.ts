// Minos' side of one node's interceptor, across the node's restarts. program/interceptor.c has the protocol.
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
import { NodeClock, obstacleOf, type ClockObstacle } from "./node-clock.js";
import { complaintIn, interceptorFailureCode, interceptorProgram, placeProgram } from "./program.js";

const answerWithinMs = 10_000;
const maxLineLength = 1_000;

const failures = {
  EIO: { request: `fail ${constants.errno.EIO}`, what: "write-failed" },
  ENOSPC: { request: `fail ${constants.errno.ENOSPC}`, what: "write-failed" },
  short: { request: "shorten 0", what: "short" },
  "short-ENOSPC": { request: `shorten ${constants.errno.ENOSPC}`, what: "short" },
} as const;

/** Where a container mounts the `folder` of its interceptor. */
export const interceptorInside = "/.minos-interceptor";

export interface NodeInterceptorOptions {
  readonly node: NodeName;
  /** The interceptor creates this folder, and removes it. */
  readonly directory: string;
  /** Of `crash-points`, `clock` and `clock-rate`. It intercepts only the calls that these need. */
  readonly abilities: readonly CapabilityName[];
  readonly report: (event: InterceptorEvent) => void;
  readonly exits: ExpectedExits;
  readonly emit: (event: ClusterEvent) => void;
}

/** The connection to one process of the interceptor. */
interface Session {
  readonly socket: Socket;
  /** By the number of a request. Each learns its result, or false if the interceptor has ended before it obeyed. */
  readonly waiting: Map<number, (result: string | false) => void>;
  order: { readonly number: number; reached?: Point } | null;
  /** It pauses with its node, and cannot answer then. */
  isPaused: boolean;
  hasEnded: boolean;
}

export class NodeInterceptor {
  /** Holds the program and its sockets. It is open to all users, and the folder above it is not. */
  readonly folder: string;
  /** The container has CAP_SYS_PTRACE only for the interceptor, so the node must not keep it. */
  isPtraceLent = false;
  hasBooted = false;
  readonly #clock: NodeClock | undefined;
  #obstacle: ClockObstacle | null = null;
  /** The interceptor's reports of the programs that were refused io_uring. Most do without it. */
  readonly #withoutRing = { atBoot: new Set<string>(), later: new Set<string>() };
  readonly #program = readFileSync(interceptorProgram());
  readonly #descriptor: number;
  readonly #servers: Server[] = [];
  #session: Session | null = null;
  /** Holds a copy of the seccomp listener as long as Minos does not read it. */
  #safe: Socket | null = null;
  #forNextStart: InterceptorOrder | null = null;
  #requests = 0;
  #isEndExpected = false;
  #hasToldDenial = false;
  /** This incarnation has met an injected error, or a failure of its interceptor. */
  #mayEnd = false;
  #interruptions = new Interruptions();

  constructor(private readonly options: NodeInterceptorOptions) {
    this.folder = join(options.directory, "shared");
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    chmodSync(this.folder, 0o755);
    placeProgram(join(this.folder, "minos-interceptor"));
    this.#descriptor = openSync(this.folder, "r");
    const ask = async (request: string) => this.#session !== null && this.#ask(this.#session, request);
    if (options.abilities.some((name) => name !== "crash-points"))
      this.#clock = new NodeClock(options.abilities.includes("clock-rate"), ask);
    options.exits.addEvidence((node) =>
      node === options.node ? { interruptedCall: this.#interruptions.evidence } : {},
    );
  }

  async open(): Promise<void> {
    await this.#listen("orders", (socket) => this.#greet(socket));
    await this.#listen("safe", (socket) => {
      this.#safe?.destroy();
      this.#safe = socket;
    });
  }

  /** Lets a local node of another group reach the interceptor. */
  admit(group: number): void {
    chownSync(this.options.directory, -1, group);
    chmodSync(this.options.directory, 0o710);
  }

  /** Put these arguments before the node's command. Both paths are those that the node sees. */
  args(dataDirectory: string, folder = this.folder): readonly string[] {
    return [join(folder, "minos-interceptor"), folder, dataDirectory];
  }

  async arm(order: InterceptorOrder): Promise<void> {
    const { point, others = [], skip } = order;
    const isValidPoint = !/\p{Cc}/u.test(point + others.join()) && point.length <= maxLineLength;
    if (!isValidPoint || !Number.isSafeInteger(skip) || skip < 0)
      throw new ClusterError(`an interceptor cannot wait for ${JSON.stringify(point)} after ${skip} calls`);
    this.#forNextStart = order;
    const session = this.#session;
    if (session === null) return;
    // The node may be dead while its socket still looks open. The order then stays for the next start.
    const isTaken = (await this.#inForce(session, this.#give(session, order))) !== false;
    if (isTaken && this.#forNextStart === order) this.#forNextStart = null;
  }

  /** See `Interceptors.fail`. With `disk`, a failed sync loses its data. */
  async fail(error: CallError, disk?: Pick<LoopDisk, "loseUnsynced">): Promise<readonly FailedBytes[]> {
    const session = this.#session;
    const point = session?.order?.reached;
    if (session === null || point === undefined) return [];
    const ask = (request: string) => this.#inForce(session, this.#ask(session, request));
    // The rule for the node's end must come before any panic.
    this.#expectExitAfter(`${error} at ${point}`);
    const isSync = point.startsWith("sync ");
    const inode = isSync && disk !== undefined && (await ask("mark"));
    const lost = inode === false || inode === "" ? undefined : await disk?.loseUnsynced(inode);
    const { request, what } = failures[error];
    const [, offset, bytes, file] = /^(\d+) (\d+) (.+)$/.exec(String(await ask(request))) ?? [];
    if (file === undefined) return [];
    if (isSync) return lost === undefined ? [] : [{ file, what: "sync-failed", ...lost }];
    return [{ file, what, offset: Number(offset), bytes: Number(bytes) }];
  }

  async release(): Promise<void> {
    this.#forNextStart = null;
    if (this.#session?.order) await this.#inForce(this.#session, this.#give(this.#session, null));
  }

  /** Undefined unless clocks were prepared. */
  get clock() {
    const clock = this.#clock;
    const session = this.#session;
    const set = async (changed: Promise<string | false>) =>
      void (await (session ? this.#inForce(session, changed) : changed));
    return clock && { set: (trouble: ClockTrouble | null) => set(clock.set(trouble)), observe: () => clock.observe() };
  }

  /** Ends its order, and sets the clock right. */
  async restore(): Promise<void> {
    await this.release();
    await this.clock?.set(null);
  }

  /** Why the node's clock cannot work, as far as the boot has shown it. `hasFailed`: a node did not boot. */
  obstacleAtBoot(hasFailed: boolean): ClockObstacle | null {
    const [ring] = hasFailed && this.#session === null ? this.#withoutRing.atBoot : [];
    return this.#obstacle ?? (ring === undefined ? null : obstacleOf(this.options.node, ring));
  }

  /** Runs what pauses the node. A held call would keep its thread from stopping; it is held again afterwards. */
  async pausing<T>(pause: () => Promise<T>): Promise<T> {
    const session = this.#session;
    if (session === null) return pause();
    this.#interruptions.beforePause();
    await this.#inForce(session, this.#ask(session, "rest"));
    session.isPaused = true;
    try {
      return await pause();
    } finally {
      void this.#ask(session, "work").then(() => (session.isPaused = false));
    }
  }

  /** Call this at the end of a pause, while the node's processes are still stopped. */
  beforeResume(pids: readonly number[]): void {
    this.#interruptions.beforeResume(pids);
  }

  /** Call this before anything that may kill the interceptor with its node. */
  expectEnd(signal: string): void {
    this.#isEndExpected = true;
    // From now on, no release may let a held call run.
    if (signal === "SIGKILL" && this.#session !== null) {
      this.#session.order = null;
      this.#session.isPaused = false;
    }
  }

  /** Call this between two incarnations, when the old one's last lines have been judged under its rule. */
  beforeStart(): void {
    this.#hangUp();
    this.#mayEnd = false;
    this.#withoutRing.later.clear();
    this.#interruptions = new Interruptions();
    this.#isEndExpected = false;
  }

  /** Finds out whether the interceptor has caused this end. Call it before the end is judged. */
  inspect(end: NodeEnd): void {
    const isExit = end.type === "exited";
    const complaint = isExit && end.code === interceptorFailureCode ? complaintIn(end.logTail) : null;
    if (complaint !== null) this.#fail(complaint);
    if (this.#mayEnd || (isExit && end.expected)) return;
    const [ring] = this.#withoutRing.later;
    if (ring !== undefined) return this.#meetObstacle(ring);
    // The node starts through this program, so it cannot start without it.
    const path = join(this.folder, "minos-interceptor");
    if (isExit && !orElse(false, () => readFileSync(path).equals(this.#program)))
      this.#fail(`has lost its program: ${path} was removed or changed`);
  }

  /** Call this once, when the node is gone. */
  close(): void {
    this.#hangUp();
    this.#clock?.stop();
    this.#safe?.destroy();
    for (const server of this.#servers) server.close();
    closeSync(this.#descriptor);
    rmSync(this.options.directory, { recursive: true, force: true });
  }

  async #listen(name: string, accept: (socket: Socket) => void): Promise<void> {
    // An error closes the socket, and that is noticed.
    const server = createServer({ pauseOnConnect: true }, (socket) => accept(socket.on("error", () => undefined)));
    this.#servers.push(server);
    // The way through /proc keeps the address within its 108 bytes.
    await once(server.listen(`/proc/self/fd/${this.#descriptor}/${name}`), "listening");
    server.on("error", ({ message }) => this.#fail(`cannot reach Minos: ${message}`));
    chmodSync(join(this.folder, name), 0o666);
  }

  #hangUp(): void {
    this.#session?.socket.destroy();
    this.#session = null;
  }

  #greet(socket: Socket): void {
    this.#hangUp();
    const session: Session = { socket, waiting: new Map(), order: null, isPaused: false, hasEnded: false };
    this.#session = session;
    let rest = "";
    socket.on("data", (chunk) => {
      const lines = (rest + chunk.toString("latin1")).split("\n");
      rest = (lines.pop() ?? "").slice(0, maxLineLength);
      for (const line of lines) this.#take(session, line);
    });
    // A write to an interceptor that has just ended fails and discards its last lines. Only a read proves its death.
    let isUnread = false;
    socket.once("error", ({ syscall }: NodeJS.ErrnoException) => (isUnread = syscall === "write"));
    socket.resume().once("close", () => {
      for (const settle of session.waiting.values()) settle(false);
      if (this.#session !== session) return;
      this.#session = null;
      if (!session.hasEnded && !this.#isEndExpected && !isUnread) this.#fail("has ended before its node");
    });
    void this.#give(session, this.#forNextStart);
    this.#forNextStart = null;
    this.#clock?.handOver();
    const watchesFiles = this.options.abilities.includes("crash-points");
    void this.#ask(session, `start ${Number(watchesFiles)} ${Number(this.isPtraceLent)}`);
  }

  #take(session: Session, line: string): void {
    const { node, report, emit } = this.options;
    const [, event, digits, point = ""] = /^(\w+) (\d+) ([ -~]{0,200})$/.exec(line) ?? [];
    const number = Number(digits);
    if (event === "seen") report({ type: "seen", node, point });
    else if (event === "reached" && session.order?.number === number) {
      session.order.reached = point;
      report({ type: "reached", node, point });
    } else if (event === "handlers") this.#interruptions.canFail = number > 0;
    else if (event === "interrupted" && this.#interruptions.note(point) && !this.#isEndExpected) {
      const detail = `a signal interrupted a call of ${node} that waited for the interceptor`;
      emit({ type: "notice", detail, cause: "call-interrupted" });
    } else if (event === "unable" && point.startsWith("io_uring ")) {
      if (!this.#withoutRing.atBoot.has(point)) this.#withoutRing[this.hasBooted ? "later" : "atBoot"].add(point);
    } else if (event === "unable") {
      if (!this.#isEndExpected) this.#meetObstacle(point);
    } else if (event === "ended") session.hasEnded = true;
    else if (event === "done") {
      session.waiting.get(number)?.(point);
      session.waiting.delete(number);
    } else if (event === "denied" && !this.#hasToldDenial) {
      this.#hasToldDenial = true;
      const detail = `the interceptor of ${node} may not look into a process, and misses its crash points`;
      emit({ type: "notice", detail });
    }
  }

  /** Without its clock in all processes and waits, a correct node could fail. */
  #meetObstacle(report: string): void {
    const { why, advice } = (this.#obstacle ??= obstacleOf(this.options.node, report));
    if (this.hasBooted) this.#fail(`cannot keep the node's clock: ${why}; ${advice}`);
  }

  #give(session: Session, order: InterceptorOrder | null): Promise<string | false> {
    const points = [order?.point, ...(order?.others ?? [])].join("\t");
    const request = order === null ? "release" : `${order.act} ${order.skip} ${points}`;
    const obeyed = this.#ask(session, request);
    session.order = order && { number: this.#requests };
    return obeyed;
  }

  #ask({ socket, waiting }: Session, request: string): Promise<string | false> {
    const number = ++this.#requests;
    if (!socket.writable) return Promise.resolve(false);
    socket.write(`${number} ${request}\n`);
    return new Promise((resolve) => waiting.set(number, resolve));
  }

  /** False if the interceptor has ended. A paused interceptor reads its requests before it answers another call. */
  async #inForce({ isPaused }: Session, obeyed: Promise<string | false>): Promise<string | false> {
    const answer = isPaused ? "" : await within(answerWithinMs, obeyed);
    if (answer === null) throw new ClusterError(this.#fail(`gave no answer within ${answerWithinMs} ms`));
    return answer;
  }

  #expectExitAfter(what: string): void {
    const { exits, node } = this.options;
    this.#mayEnd = true;
    exits.expectExit(node, {
      cause: "interceptor",
      until: () => !this.#mayEnd,
      report: panicAsNotice(`after ${what}`),
    });
  }

  #fail(what: string): string {
    const detail = `the interceptor of ${this.options.node} ${what}`;
    this.#expectExitAfter("the failure of its interceptor");
    this.options.emit({ type: "error", detail, endsRun: true });
    return detail;
  }
}
