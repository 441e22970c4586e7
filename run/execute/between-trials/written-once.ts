// Keys that are written only once, to find a replica that has skipped a write.
//
// A load overwrites its keys within moments, and so repairs such a replica before anyone reads it. So some runs also
// put keys named once1, once2, … that nothing overwrites. These are the runs with trials (hooks.ts), and
// the runs whose consistency model allows stale reads. A sweep reads some of these keys through each server: after each
// sequence, and at the end. Two more clients of each server do all this outside of the history, so that neither the
// workload's checker nor the measures of test strength depend on these keys. written-once-checker.ts judges the reads.
//
// Some stores lose exactly the write that follows an error of their disk. The load therefore rests
// after such an error, and these clients make the next few writes.
import { setMaxListeners } from "node:events";
import { allowsStaleReads, judgesRegisters, type Violation } from "../../../checker/index.js";
import type { ClientReply, Driver, NodeName, Runtime } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import type { HistoryEvent, InvokeEvent, JsonValue, RunnerDetails } from "../../../history/index.js";
import { isDamage } from "../../../nemesis/index.js";
import { keysChanged, partsOf } from "../../../workloads/index.js";
import { servingIn } from "../../prepare/prepare.js";
import type { PreparedTest } from "../../prepare/test.js";
import type { WrittenOnceCoverage } from "../../run-record.js";
import { pauseOfRetryMs } from "../load/bursts.js";
import { anyReader, WrittenOnceChecker, type Written } from "./written-once-checker.js";

export interface WrittenOnceOptions {
  readonly driver: Pick<Driver, "now" | "invoke" | "retire">;
  readonly runtime: Pick<Runtime, "delay">;
  /** The first thread that the rest of the run does not use. These clients take the threads from this one on. */
  readonly firstThread: number;
  /** Whether a fault wants no writes for now. */
  readonly writesRest: () => boolean;
  readonly onViolation: (violation: Violation) => void;
}

interface Client {
  readonly node: NodeName;
  readonly thread: number;
  /** The keys that the client has yet to read, in this order. */
  readonly unread: Set<Written>;
  /** The unread keys whose last read has failed. */
  readonly failed: Set<Written>;
  /** Whether the client shall write a new key next. */
  isWriteDue?: boolean;
  /** Ends the sleep of a client that had nothing to do, or whose read has failed. */
  wake?: () => void;
  /** Since when the client's reads have failed without anything new being asked of it. Absent after a success. */
  retriesSinceNs?: number | undefined;
  /**
   * Whether a sweep waits for this client. It turns false if the client's node is a follower that refuses reads, or if
   * the client did not finish an earlier sweep in time, as happens when its node was removed from the group. It turns
   * true again with the next successful read.
   */
  isAwaited: boolean;
  /** When the read that is under way was sent. Absent if there is none. */
  readingSinceNs?: number | undefined;
  /** The reads that have failed since the client's last success, while failures count. Absent if there are none. */
  failing?: FailingReads | undefined;
}

interface FailingReads {
  readonly keys: Set<string>;
  readonly sinceNs: number;
  readonly untilNs: number;
  readonly tries: number;
  readonly error: string | null;
}

/** Waits for the reads of a sweep that has begun. */
export type UntilSwept = (signal: AbortSignal) => Promise<void>;

/** A sweep reads the keys that were written since the last sweep, and some of the earlier ones. */
interface SweepSize {
  /** How many of the newest earlier keys are read again, which a restart may lose. */
  readonly newest: number;
  /** The size of a random sample of the older keys, which a snapshot may lose. */
  readonly older: number;
  /** The longest wait for the reads. */
  readonly waitMs: number;
  /** An answer that comes within this time after the wait has begun lets `waitMs` count anew. Default: 0. */
  readonly prolongsWithinMs?: number;
}

/**
 * A new key is written after every so many writes of the load. The value is small enough that a replica which skips 50
 * entries of its log skips such a key, even if the log has entries for reads too.
 */
const writesPerKey = 8;
const pollMs = 10;
const retryMs = 100;
/** In a linearizable system, a value that is still missing this long after the final reads began is lost, not stale. */
const staleMs = 1_000;
/** rereads.ts chooses the keys that a restart may have lost, so this sample is small. */
export const sweepAfterFault: SweepSize = { newest: 2, older: 4, waitMs: 500 };
export const sweepAfterGroupRestart: SweepSize = { newest: 8, older: 48, waitMs: 1_000, prolongsWithinMs: 4_000 };
const sweepAtEnd: SweepSize = { newest: 32, older: 224, waitMs: 5_000 };
/** After a disk error, a fault waits until so many writes are acknowledged, a node has ended, or the time is up. */
export const afterDiskError = { writes: 8, maxMs: 1_000 };
/** Damage to a node's files may have hit any key, so that node gets a read of each older key, up to this many. */
const maxAfterDamage = 2_000;
/** A node that alternates between answers and errors gets at most this many recovery bounds for its reads. */
const maxBoundsOfRetries = 3;
/** A client connects anew after so many failed reads that count, in case that only its connection is broken. */
const triesPerConnection = 3;
/** Hooks that do nothing. These requests are not in the history, so nothing needs their times. */
const untimed = { called: () => undefined, returned: () => undefined };

/**
 * Begins to write such keys. Returns undefined if the run cannot have them, or if it is unclear what a read of such a
 * key must return.
 */
export function writeOnce(test: PreparedTest, options: WrittenOnceOptions): WrittenOnce | undefined {
  const { system, on, plan } = test;
  // Of several workloads, one of registers says most about what a get must return.
  const parts = partsOf(test.workload);
  const workload =
    parts.find((part) => judgesRegisters(part.checker)) ??
    parts.find(({ functions }) => functions.includes("get") || functions.includes("put")) ??
    parts[0] ??
    test.workload;
  const { checker, functions, notTested = {} } = workload;

  // Further clients would alter a simulation, a run whose system wraps the driver, and a workload that follows a
  // script.
  if (on.isVirtual === true || system.wrapDriver !== undefined || workload.requirements !== undefined) return undefined;
  if (!system.functions.includes("get") || !system.functions.includes("put")) return undefined;
  // A system with one register may ignore the key, and a further put would then overwrite that register.
  if (plan.keys === 1) return undefined;

  const isRegister = judgesRegisters(checker);
  /** Whether a node may return a value late, as long as it has it in the end. */
  const mayLag = !isRegister || allowsStaleReads(plan.consistency);
  /** Whether the workload says that it does not test for stale reads. */
  const mayBeStale = "stale-reads" in (typeof notTested === "function" ? notTested(plan.consistency) : notTested);
  /** Whether `get` and `put` may mean something else in this workload than they do for a register. */
  const hasOwnMeaning = checker.model === undefined || functions.includes("get") || functions.includes("put");
  /** Whether the system is allowed to lose an acknowledged put. */
  const mayLose = system.guaranteesRecovery === false || system.buffered?.includes("put") === true;

  if (!isRegister && (mayBeStale || hasOwnMeaning)) return undefined;
  if (mayLag && (mayLose || plan.convergence === "off")) return undefined;
  return new WrittenOnce(test, new WrittenOnceChecker(mayLag, system.initialValue, isRegister), options);
}

export class WrittenOnce {
  readonly #clients: readonly Client[];
  /** The keys whose write was acknowledged, in that order. */
  readonly #keys: Written[] = [];
  /** The latest call of each process of the load. An `ok` event lacks its node and its phase. */
  readonly #calls = new Map<number, InvokeEvent>();
  /** The nodes whose files were damaged since the last sweep. */
  readonly #damaged = new Set<string>();
  /** The numbers of the load's writes, of the puts of these clients, and of the keys that the last sweep knew. */
  readonly #counts = { writes: 0, puts: 0, swept: 0 };
  /** When a read was last answered. */
  #answeredNs = 0;
  /** How many keys have yet to be written after the latest disk error. */
  #keysDueAfterError = 0;
  /** Whether `unreadableKeys` waits. Failed reads count only then and in the final reads, when no fault is on. */
  #isWaitingForFailed = false;
  /** Once this is aborted, the clients send nothing more. */
  readonly over = new AbortController();

  constructor(
    private readonly test: PreparedTest,
    readonly checker: WrittenOnceChecker,
    private readonly options: WrittenOnceOptions,
  ) {
    const nodes = servingIn(test).servers.flatMap((node) => [node, node]);
    const first = options.firstThread;
    this.#clients = nodes.map((node, index) => ({
      node,
      thread: first + index,
      unread: new Set(),
      failed: new Set(),
      isAwaited: true,
    }));
    // All clients may wait on this signal at once.
    setMaxListeners(0, this.over.signal);
    for (const client of this.#clients) void this.#runClient(client);
  }

  /**
   * Takes each event of the history. When a new key is due, it is written through the server that has just acknowledged
   * a write, because other servers may hang.
   */
  see(event: HistoryEvent): void {
    if (isDamage(event, "confirmed-on")) for (const node of event.targets) this.#damaged.add(node);
    if (event.type === "node" && event.what === "exited") this.#keysDueAfterError = 0;
    if (event.type === "invoke") this.#calls.set(event.process, event);

    if (event.type !== "ok") return;

    const call = { ...this.#calls.get(event.process), ...event };
    if (call.phase !== "load" || keysChanged({ input: null, ...call }, this.test.workload).length === 0) return;
    const isKeyDue = this.#counts.writes % writesPerKey === 0;
    this.#counts.writes += 1;
    if (!isKeyDue) return;

    const client = this.#clients.find(({ node, isWriteDue }) => isWriteDue !== true && node === (call.node ?? node));
    if (client === undefined) return;
    client.isWriteDue = true;
    client.wake?.();
  }

  /** The keys whose write was acknowledged, in that order. */
  get keys(): readonly Written[] {
    return this.#keys;
  }

  /** Takes a key whose only write has just been acknowledged. Sweeps read it from now on. */
  add(key: string, value: Written["value"], followsDiskError = false, node?: NodeName): void {
    this.#keys.push({ key, value, acknowledgedNs: this.options.driver.now(), followsDiskError, node });
  }

  /** Call this just after an error of a disk. Writes several new keys, and returns how many were acknowledged. */
  async writeAfterDiskError(): Promise<number> {
    const { driver, runtime } = this.options;
    const { signal } = this.over;
    const giveUpNs = driver.now() + afterDiskError.maxMs * 1e6;

    const earlierCount = this.#keys.length;
    this.#keysDueAfterError = afterDiskError.writes;
    this.#wakeClients();
    while (this.#keysDueAfterError > 0 && driver.now() < giveUpNs && !signal.aborted)
      await runtime.delay(pollMs, signal);
    this.#keysDueAfterError = 0;
    return this.#keys.slice(earlierCount).filter(({ followsDiskError }) => followsDiskError).length;
  }

  /**
   * Begins to read keys through each server. `furtherKeys` gives the keys that a server must read in addition. The
   * returned function waits for the reads as `size` says, and slower reads go on afterwards.
   */
  beginSweep(size = sweepAfterFault, furtherKeys: (server: NodeName) => readonly Written[] = () => []): UntilSwept {
    const { newest, older } = size;
    const firstUnswept = Math.max(0, this.#counts.swept - newest);
    const olderKeys = createRandom(this.test.plan.seed, `sweep ${firstUnswept}`).shuffle(
      this.#keys.slice(0, firstUnswept),
    );
    const wanted = [...this.checker.missing(), ...this.#keys.slice(firstUnswept), ...olderKeys.slice(0, older)];

    this.#counts.swept = this.#keys.length;
    const wantedAfterDamage = [...wanted, ...olderKeys.slice(older, maxAfterDamage)];
    for (const { node, thread, unread } of this.#clients) {
      const keys = new Set([...(this.#damaged.has(node) ? wantedAfterDamage : wanted), ...furtherKeys(node)]);
      // The two clients of a server share its keys.
      for (const [index, key] of [...keys].entries()) if (index % 2 === thread % 2) unread.add(key);
    }

    this.#damaged.clear();
    this.#wakeClients();
    return (signal) => this.#untilRead(size, signal);
  }

  async #untilRead({ waitMs, prolongsWithinMs = 0 }: SweepSize, signal: AbortSignal): Promise<void> {
    const { driver, runtime } = this.options;
    const beganNs = driver.now();
    const lastAnswerNs = beganNs + prolongsWithinMs * 1e6;
    const hasTime = (): boolean => {
      const sinceNs = Math.min(lastAnswerNs, Math.max(beganNs, this.#answeredNs));
      return driver.now() < sinceNs + waitMs * 1e6;
    };

    while (this.#clientsWithUnread().some(({ isAwaited }) => isAwaited) && hasTime() && !signal.aborted)
      await runtime.delay(pollMs, signal);
    for (const client of this.#clientsWithUnread()) client.isAwaited = false;
  }

  /** Makes the final reads, and asks again for what a node lacks, to tell a lost write from a stale read. */
  async readFinally(signal: AbortSignal): Promise<void> {
    const { driver, runtime } = this.options;
    const { checker } = this;
    const graceMs = checker.mayLag ? this.test.plan.recovery_bound_ms : staleMs;
    checker.lostFromNs = driver.now() + graceMs * 1e6;
    const untilSwept = this.beginSweep(sweepAtEnd);
    await untilSwept(signal);

    let isGraceOver = false;
    while (!isGraceOver && checker.missing().length > 0 && !signal.aborted) {
      await runtime.delay(retryMs, signal);
      isGraceOver = driver.now() >= checker.lostFromNs;
      const untilReadAgain = this.beginSweep({ ...sweepAtEnd, newest: 0, older: 0 });
      await untilReadAgain(signal);
    }
  }

  /**
   * Call this after a trial, or after `readFinally`. Waits while some node answers only with errors, until that has
   * lasted for the recovery bound, and returns what each such node could not read. `without` gives the nodes that need not answer.
   */
  async unreadableKeys(
    without: () => ReadonlySet<NodeName>,
    signal: AbortSignal,
  ): Promise<readonly RunnerDetails["unreadable-keys"][]> {
    const { driver, runtime } = this.options;
    const boundMs = this.test.plan.recovery_bound_ms;
    const failures = () =>
      this.#clients.flatMap(({ node, failing }) => {
        if (failing === undefined || without().has(node)) return [];
        const { keys, tries, sinceNs, untilNs, error } = failing;
        return [{ node, keys: [...keys], tries, tried_ms: Math.floor((untilNs - sinceNs) / 1e6), error }];
      });

    // A client may not have tried a failed key since this wait began, or may just have read another key with success.
    // Its series of failures then has yet to begin. A read that was under way before may be one that hangs.
    const beganNs = driver.now();
    const needsMoreTries = ({ node, failed, failing, readingSinceNs = Infinity }: Client): boolean => {
      const triedNs = failing === undefined ? 0 : failing.untilNs - failing.sinceNs;
      const isInDoubt = failed.size > 0 || readingSinceNs <= beganNs;
      return isInDoubt && !without().has(node) && triedNs < boundMs * 1e6;
    };

    const giveUpNs = beganNs + maxBoundsOfRetries * boundMs * 1e6;
    this.#isWaitingForFailed = true;
    this.#wakeClients();
    while (this.#clients.some(needsMoreTries) && driver.now() < giveUpNs && !signal.aborted)
      await runtime.delay(pollMs, signal);
    this.#isWaitingForFailed = false;

    const found = failures();
    for (const client of this.#clients) client.failing = undefined;
    return found;
  }

  get coverage(): WrittenOnceCoverage {
    // If only the leader serves, it is enough that its two clients have read all their keys. Otherwise all clients must
    // have done so. The number of clients with unread keys must stay below this limit.
    const unreadLimit = servingIn(this.test).onlyLeaderServes ? this.#clients.length - 1 : 1;
    return {
      hasKeys: this.checker.shown.size > 0,
      isReadEverywhere: this.#clientsWithUnread().length < unreadLimit,
      hasLargeValues: this.test.system.maxValueBytes !== undefined,
    };
  }

  readonly #clientsWithUnread = (): readonly Client[] => this.#clients.filter(({ unread }) => unread.size > 0);

  #wakeClients(): void {
    for (const client of this.#clients) {
      client.retriesSinceNs = undefined;
      client.wake?.();
    }
  }

  /** Sleeps after a failed read. A node may be down for a whole fault, so the pauses grow until something wakes the client. */
  async #backOff(client: Client): Promise<void> {
    const { driver, runtime } = this.options;
    client.retriesSinceNs ??= driver.now();
    const pauseMs = pauseOfRetryMs((driver.now() - client.retriesSinceNs) / 1e6, this.test.plan.recovery_bound_ms);

    await new Promise<void>((resolve) => {
      client.wake = resolve;
      void runtime.delay(pauseMs, this.over.signal).then(resolve);
    });
  }

  async #runClient(client: Client): Promise<void> {
    const { runtime, writesRest } = this.options;
    const { signal } = this.over;
    while (!signal.aborted) {
      const [written] = client.unread;
      const mayWrite = client.isWriteDue === true && !writesRest();
      if (mayWrite || this.#keysDueAfterError > 0) {
        if (!(await this.#write(client))) await runtime.delay(pollMs, signal);
      } else if (written === undefined && client.isWriteDue === true) {
        await runtime.delay(retryMs, signal);
      } else if (written === undefined) {
        await new Promise<void>((resolve) => {
          client.wake = resolve;
        });
      } else if (await this.#read(client, written)) {
        client.retriesSinceNs = undefined;
      } else {
        await this.#backOff(client);
      }
    }
  }

  /**
   * Writes a new key, and returns whether that was acknowledged. Only then is the key read later, since otherwise it
   * may or may not exist.
   */
  async #write(client: Client): Promise<boolean> {
    const serial = ++this.#counts.puts;
    const { system, plan } = this.test;
    const key = `once${serial}`;
    const random = createRandom(plan.seed, `size ${serial}`);
    // The size is drawn on a logarithmic scale: up to 256 bytes for nine values in ten, and otherwise up to 64 KiB.
    const bytes = Math.min(system.maxValueBytes ?? 0, random.chance(0.1) ? 2 ** 16 : 2 ** 8) ** random.unit();
    const value = system.maxValueBytes === undefined ? serial : `v${serial}`.padEnd(bytes, `-${serial}`);

    client.isWriteDue = false;
    const followsDiskError = this.#keysDueAfterError > 0;
    const { outcome } = await this.#send(client, "put", key, value);
    if (outcome !== "ok") return false;

    // A client that chooses its node by itself may have written through any node.
    this.add(key, value, followsDiskError, system.clientsRoute === true ? undefined : client.node);
    if (followsDiskError) this.#keysDueAfterError -= 1;
    return true;
  }

  /** Reads a key and has the checker judge the answer. Returns false if there was no answer. */
  async #read(client: Client, written: Written): Promise<boolean> {
    const { driver, onViolation } = this.options;
    const { clientsRoute, onlyLeaderServes } = servingIn(this.test);
    const callNs = driver.now();
    const reader = clientsRoute ? anyReader : client.node;
    client.readingSinceNs = callNs;
    const { outcome, output, error } = await this.#send(client, "get", written.key, null);
    client.readingSinceNs = undefined;
    if (this.over.signal.aborted) return false;

    const isDuringLoad = this.checker.lostFromNs === Infinity;
    client.isAwaited = outcome === "ok" || (client.isAwaited && !onlyLeaderServes);
    client.unread.delete(written);
    if (outcome !== "ok") {
      // The key goes to the end of the queue.
      client.unread.add(written);
      client.failed.add(written);
      if (!isDuringLoad || this.#isWaitingForFailed) {
        // Between trials, the first of these reads may have been sent during a fault, so its time does not count.
        const firstNs = isDuringLoad ? driver.now() : callNs;
        const { keys = new Set<string>(), sinceNs = firstNs, tries = 0 } = client.failing ?? {};
        client.failing = { keys: keys.add(written.key), sinceNs, untilNs: driver.now(), tries: tries + 1, error };
        if ((tries + 1) % triesPerConnection === 0) driver.retire(client.thread);
      }
      return false;
    }

    this.#answeredNs = driver.now();
    client.failed.delete(written);
    client.failing = undefined;
    const isRight = this.checker.take({ written, reader, callNs, output });
    // A violation is reported at once only so that it can end the load. During the final reads, the load has ended.
    if (!isRight && isDuringLoad) {
      const [violation] = this.checker.check({}).violations;
      if (violation !== undefined) onViolation(violation);
    }
    return true;
  }

  async #send({ node, thread }: Client, name: string, key: string, input: JsonValue): Promise<ClientReply> {
    const { driver } = this.options;
    const timeoutMs = this.test.plan.operation_timeout_ms;
    const request = { thread, node, function: name, key, input, timeoutMs };
    const reply = await new Promise<ClientReply>((done) => driver.invoke(request, { ...untimed, done }));
    if (reply.outcome === "info") driver.retire(thread);
    return reply;
  }
}
