// A load overwrites its keys within moments, and so repairs a replica that has skipped writes. So a paced run also
// writes keys once, and reads them through each server after each fault. Two more clients of each server do that outside
// of the history, so that neither a workload's checker nor the test strength depends on these keys.
import { setMaxListeners } from "node:events";
import {
  allowsStaleReads,
  canonical,
  groupBy,
  judgesRegisters,
  seconds,
  show,
  systemViolation,
  type Result,
  type Violation,
} from "../../checker/index.js";
import type { ClientReply, Driver, NodeName, Runtime } from "../../cluster/index.js";
import { createRandom, plural } from "../../common/index.js";
import type { HistoryEvent, InvokeEvent, JsonValue, TimeNs } from "../../history/index.js";
import { isDamage } from "../../nemesis/index.js";
import { keysChanged } from "../../workloads/index.js";
import { servingIn } from "../prepare/prepare.js";
import type { PreparedTest } from "../prepare/test.js";

/** How much the keys that are written once have covered. The judge lists the rest as not tested. */
export interface WrittenOnceCoverage {
  /** At least one such key was written. */
  readonly hasKeys: boolean;
  /** Each node that must serve has answered the reads of all these keys. */
  readonly isReadEverywhere: boolean;
  /** Some values were large, which needs a system that states its `maxValueBytes`. */
  readonly hasLargeValues: boolean;
}

export interface WrittenOnceOptions {
  readonly driver: Pick<Driver, "now" | "invoke" | "retire">;
  readonly runtime: Pick<Runtime, "delay">;
  /** The run uses no thread from this one on. */
  readonly firstThread: number;
  readonly writesRest: () => boolean;
  readonly onViolation: (violation: Violation) => void;
}

/** A sweep does not wait for a follower that refuses, or for a removed member, until it answers again. */
type Client = { node: NodeName; thread: number; unread: Set<Written>; isWriteDue?: boolean; isAwaited: boolean };

/** One key follows so many writes of the load. A gap of 50 entries then holds one, even if the log has reads too. */
const writesPerKey = 8;
const pollMs = 10;
const retryMs = 100;
const staleMs = 1_000;
/** A sweep reads the new keys, and so many that were read before: a restart loses the newest, and a snapshot any. */
const afterFault = { newest: 8, older: 16, waitMs: 1_000 };
const atEnd = { newest: 32, older: 224, waitMs: 5_000 };
/** Damage may have hit any key, so its node gets a read of each, up to so many. */
const maxAfterDamage = 2_000;
const untimed = { called: () => undefined, returned: () => undefined };

/** Begins to write such keys, unless the run can have none, or its workload does not tell what a `get` promises. */
export function writeOnce(test: PreparedTest, options: WrittenOnceOptions): WrittenOnce | undefined {
  const { system, on, workload, plan } = test;
  const { checker, functions, notTested = {} } = workload;
  // Further clients would alter a simulated, a wrapped or a scripted run.
  if (on.isVirtual === true || system.wrapDriver !== undefined || workload.requirements !== undefined) return undefined;
  if (!system.functions.includes("get") || !system.functions.includes("put")) return undefined;
  // A system with one register may ignore the key, and a further put would then overwrite that register.
  if (plan.keys === 1) return undefined;
  const isRegister = judgesRegisters(checker);
  const mayLag = !isRegister || allowsStaleReads(plan.consistency);
  const mayBeStale = "stale-reads" in (typeof notTested === "function" ? notTested(plan.consistency) : notTested);
  const hasOwnMeaning = checker.model === undefined || functions.includes("get") || functions.includes("put");
  const mayLose = system.guaranteesRecovery === false || system.buffered?.includes("put") === true;
  if (!isRegister && (mayBeStale || hasOwnMeaning)) return undefined;
  if (mayLag && (mayLose || plan.convergence === "off")) return undefined;
  return new WrittenOnce(test, new Evidence(mayLag, system.initialValue), options);
}

export class WrittenOnce {
  readonly #clients: readonly Client[];
  readonly #keys: Written[] = [];
  readonly #calls = new Map<number, InvokeEvent>();
  /** The nodes whose files were damaged since the last sweep. */
  readonly #damaged = new Set<string>();
  readonly #counts = { writes: 0, puts: 0, swept: 0 };
  /** Abort it to send nothing more. */
  readonly over = new AbortController();

  constructor(
    private readonly test: PreparedTest,
    readonly evidence: Evidence,
    private readonly options: WrittenOnceOptions,
  ) {
    const nodes = servingIn(test).servers.flatMap((node) => [node, node]);
    const first = options.firstThread;
    this.#clients = nodes.map((node, at) => ({ node, thread: first + at, unread: new Set(), isAwaited: true }));
    // All clients may wait on this signal at once.
    setMaxListeners(0, this.over.signal);
    for (const client of this.#clients) void this.#work(client);
  }

  /** Takes each event of the history. A key goes to a server that has just taken a write, because others may hang. */
  see(event: HistoryEvent): void {
    if (isDamage(event, "confirmed-on")) for (const node of event.targets) this.#damaged.add(node);
    if (event.type === "invoke") this.#calls.set(event.process, event);
    const call = event.type === "ok" && { ...this.#calls.get(event.process), ...event };
    if (call === false || call.phase !== "load") return;
    const isWrite = keysChanged({ input: null, ...call }, this.test.workload).length > 0;
    if (!isWrite || this.#counts.writes++ % writesPerKey !== 0) return;
    const client = this.#clients.find(({ node, isWriteDue }) => isWriteDue !== true && node === (call.node ?? node));
    if (client !== undefined) client.isWriteDue = true;
  }

  /** Begins to read keys through each server, and waits for that a while. Reads that take longer go on afterwards. */
  async sweep(signal: AbortSignal, { newest, older, waitMs } = afterFault): Promise<void> {
    const { driver, runtime } = this.options;
    const from = Math.max(0, this.#counts.swept - newest);
    const sample = createRandom(this.test.plan.seed, `sweep ${from}`).shuffle(this.#keys.slice(0, from));
    const wanted = [...this.evidence.missing(), ...this.#keys.slice(from), ...sample.slice(0, older)];
    this.#counts.swept = this.#keys.length;
    const all = [...wanted, ...sample.slice(older, maxAfterDamage)];
    for (const { node, thread, unread } of this.#clients)
      for (const [place, key] of (this.#damaged.has(node) ? all : wanted).entries())
        if (place % 2 === thread % 2) unread.add(key);
    this.#damaged.clear();
    const giveUpNs = driver.now() + waitMs * 1e6;
    while (this.#busy().some(({ isAwaited }) => isAwaited) && driver.now() < giveUpNs && !signal.aborted)
      await runtime.delay(pollMs, signal);
    for (const client of this.#busy()) client.isAwaited = false;
  }

  /** The final reads. They ask again for what a node lacks, to tell a lost write from a stale read. */
  async readFinally(signal: AbortSignal): Promise<void> {
    const { driver, runtime } = this.options;
    const { evidence } = this;
    evidence.lostFromNs = driver.now() + (evidence.mayLag ? this.test.plan.recovery_bound_ms : staleMs) * 1e6;
    await this.sweep(signal, atEnd);
    for (let isLast = false; !isLast && evidence.missing().length > 0 && !signal.aborted;) {
      await runtime.delay(retryMs, signal);
      isLast = driver.now() >= evidence.lostFromNs;
      await this.sweep(signal, { ...atEnd, newest: 0, older: 0 });
    }
  }

  get coverage(): WrittenOnceCoverage {
    const allowedUnread = servingIn(this.test).onlyLeaderServes ? this.#clients.length - 1 : 1;
    return {
      hasKeys: this.evidence.shown.size > 0,
      isReadEverywhere: this.#busy().length < allowedUnread,
      hasLargeValues: this.test.system.maxValueBytes !== undefined,
    };
  }

  readonly #busy = (): readonly Client[] => this.#clients.filter(({ unread }) => unread.size > 0);

  async #work(client: Client): Promise<void> {
    const { runtime, writesRest } = this.options;
    const { signal } = this.over;
    while (!signal.aborted) {
      const [written] = client.unread;
      if (client.isWriteDue === true && !writesRest()) await this.#write(client);
      else if (written === undefined) await runtime.delay(pollMs, signal);
      else if (!(await this.#read(client, written))) await runtime.delay(retryMs, signal);
    }
  }

  /** An indeterminate write may or may not be there, so no client reads it. */
  async #write(client: Client): Promise<void> {
    const number = ++this.#counts.puts;
    const { system, plan } = this.test;
    const key = `once${number}`;
    const random = createRandom(plan.seed, `size ${number}`);
    // Each doubling of the size is equally likely, and nine values of ten are short.
    const bytes = Math.min(system.maxValueBytes ?? 0, random.chance(0.1) ? 2 ** 16 : 2 ** 8) ** random.unit();
    const value = system.maxValueBytes === undefined ? number : `v${number}`.padEnd(bytes, `-${number}`);
    client.isWriteDue = false;
    const { outcome } = await this.#ask(client, "put", key, value);
    if (outcome === "ok") this.#keys.push({ key, value, acknowledgedNs: this.options.driver.now() });
  }

  async #read(client: Client, written: Written): Promise<boolean> {
    const { driver, onViolation } = this.options;
    const { clientsRoute, onlyLeaderServes } = servingIn(this.test);
    const callNs = driver.now();
    const reader = clientsRoute ? "The system" : client.node;
    const { outcome, output } = await this.#ask(client, "get", written.key, null);
    if (this.over.signal.aborted) return false;
    client.isAwaited = outcome === "ok" || (client.isAwaited && !onlyLeaderServes);
    client.unread.delete(written);
    if (outcome !== "ok") client.unread.add(written);
    // During the final reads, no load is left to end.
    else if (!this.evidence.take({ written, reader, callNs, output }) && this.evidence.lostFromNs === Infinity)
      this.evidence.check({}).violations.slice(0, 1).forEach(onViolation);
    return outcome === "ok";
  }

  async #ask({ node, thread }: Client, name: string, key: string, input: JsonValue): Promise<ClientReply> {
    const { driver } = this.options;
    const timeoutMs = this.test.plan.operation_timeout_ms;
    const request = { thread, node, function: name, key, input, timeoutMs };
    const reply = await new Promise<ClientReply>((done) => driver.invoke(request, { ...untimed, done }));
    if (reply.outcome === "info") driver.retire(thread);
    return reply;
  }
}

// The checker of keys that are written once. Each read begins after the acknowledgement, so it needs no search.

type Written = { readonly key: string; readonly value: number | string; readonly acknowledgedNs: TimeNs };
/** `reader` is the node that answered, unless the clients route. */
type Read = Readonly<{ written: Written; reader: string; callNs: TimeNs; output: JsonValue }>;

class Evidence {
  readonly name = "written-once";
  /** A value that a read from this time on still lacks is lost. */
  lostFromNs = Infinity;
  /** The keys that a read has shown. Without any, the system's `get` and `put` may mean something else. */
  readonly shown = new Set<string>();
  /** By reader and key: the first wrong read, and the call of the last one, or null once a read was right. */
  readonly #misses = new Map<string, Read & { readonly lastNs: TimeNs | null }>();

  /** `mayLag`: the workload does not require linearizable gets, so a node must only catch up in the end. */
  constructor(
    readonly mayLag: boolean,
    private readonly initial: JsonValue,
  ) {}

  /** Takes an answered read, and returns whether it was right. A system of texts may return a number as one. */
  take(read: Read): boolean {
    const { key, value } = read.written;
    const { reader, output, callNs } = read;
    const miss = this.#misses.get(`${reader} ${key}`);
    const isRight = output === value || output === String(value);
    if (isRight) this.shown.add(key);
    if (miss ?? !isRight) this.#misses.set(`${reader} ${key}`, { ...(miss ?? read), lastNs: isRight ? null : callNs });
    return isRight;
  }

  /** The keys that some reader still lacks. */
  readonly missing = () =>
    [...this.#misses.values()].flatMap(({ written, lastNs }) => (lastNs === null ? [] : written));

  /** One violation for each reader and class. A system that has not settled may still find a value again. */
  check({ isUnsettled = false }: { readonly isUnsettled?: boolean }) {
    const found = [...(this.shown.size === 0 ? [] : this.#misses.values())].flatMap((miss) => {
      if (miss.output !== null && canonical(miss.output) !== canonical(this.initial))
        return { ...miss, kind: "value from nowhere" };
      if (!isUnsettled && (miss.lastNs ?? -Infinity) >= this.lostFromNs) return { ...miss, kind: "lost write" };
      return this.mayLag ? [] : { ...miss, kind: "stale read" };
    });
    const violations = [...groupBy(found, ({ reader, kind }) => `${reader} ${kind}`).values()].flatMap((same) =>
      same.slice(0, 1).map(({ kind, reader, written: { key, value, acknowledgedNs }, output, callNs, lastNs }) => {
        const end = lastNs === null ? "A later get returned it" : `Its last get, at ${seconds(lastNs)}, lacked it`;
        const more = same.length === 1 ? "" : ` The same holds for ${plural(same.length - 1, "more key")}.`;
        const message = `${reader} lacks ${key}, which was written once and acknowledged at ${seconds(acknowledgedNs)}: a get at ${seconds(callNs)} returned ${show(output)} instead of ${show(value)}. ${end}.${more}`;
        return systemViolation(kind, this.name, "get", callNs, message);
      }),
    );
    const figures = [{ name: "keys written once and read", value: this.shown.size }];
    const bound: Pick<Result, "isBoundByTime"> = this.mayLag ? { isBoundByTime: true } : {};
    return { valid: violations.length === 0, violations, figures, ...bound };
  }
}
