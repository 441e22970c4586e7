// The generator of the register workloads. For each arrival it chooses a get, a put or a cas, and a key and a thread
// for it. (An arrival is the moment at which an operation is due. A "burst" is several arrivals at once, which all go
// to one key.) register.ts explains why the load looks as it does. Three more terms recur here:
//
// - A key with a "small domain" takes only a few values, such as A, B and C. All other keys get unique numbers.
// - A "follow-up" is a read of a key that was just written, through another node than the write.
// - A "retired" key has been replaced by a new one. Clients still read it, but start no more writes to it.
//
// Under a consistency model that allows stale reads, each arrival has a second operation (second-steps.ts).
import { allowsStaleReads } from "../checker/index.js";
import type { NodeName } from "../cluster/index.js";
import { createRandom, installedExtensions, type Random } from "../common/index.js";
import { type JsonValue } from "../history/index.js";
import type { Arrival, ArrivalSource } from "./arrivals.js";
import { nextStep, pickReader, isReadOnlyThread, type LoadContext, type NumberOption } from "./generated-workload.js";
import { sizedValue, type Generator, type GeneratorContext, type GeneratorStep } from "./generator.js";
import type { GeneratorUpdate, PlannedOperation } from "./generator.js";
import { keySuccessors } from "./keys.js";
import { arrivalsOf, pickerOf, type Picker } from "./load-shape.js";
import type { OptionDeclaration } from "./options.js";
import type { WorkloadOptions } from "./workload.js";
import { answerOf } from "./register-requests.js";
import type { SecondSteps } from "./second-steps.js";
import type { WorkloadsExtension } from "./extension.js";

/** The parameters in which register workloads differ. */
export interface RegisterShape {
  /** The name of the workload, which also labels its stream of random numbers. */
  readonly name: string;
  /** The values of a small-domain key, in the order in which cas cycles through them. */
  readonly domain: readonly string[];
  /** The chance that a cas expects the newest known value. Otherwise it expects a random one, to provoke a mismatch. */
  readonly expectNewest: number;
  /**
   * The option that gives the chance that a client "roams", that is, changes nodes before an operation. After an error
   * it always does. Without this option, each client stays on its node.
   */
  readonly roam?: OptionDeclaration;
  /** The option with the number of operations after which a key retires. Without this option, no key does. */
  readonly retire?: OptionDeclaration;
  /** The chance that a delete takes the place of a put. Default: 0. */
  readonly deleteShare?: number;
}

/** How many recent values of a key are kept for cas to expect. */
const maxRecent = 4;
/** At most this many writes wait for their follow-up. Older ones are forgotten. */
const maxFollowUps = 32;
/** The load keeps reading this many of the most recently retired keys. */
const maxRetired = 16;
/** The chance that a read goes to a retired key, unless a burst or a follow-up decides its key. */
const retiredReadShare = 0.05;

interface KeyState {
  readonly key: string;
  readonly smallDomain: boolean;
  /** The values that answers showed, newest last. Null is left out, because an absent value cannot be swapped. */
  readonly recent: JsonValue[];
  /** Whether the first put of the key has been sent. */
  written: boolean;
  /** Whether any write was acknowledged. */
  acknowledged: boolean;
  /** The number of operations so far, which decides when the key retires. */
  operations: number;
}

const newKeyState = (key: string, smallDomain: boolean): KeyState => ({
  key,
  smallDomain,
  recent: [],
  written: false,
  acknowledged: false,
  operations: 0,
});

export class RegisterLoad implements Generator {
  readonly #random: Random;
  readonly #arrivals: ArrivalSource;
  readonly #pick: Picker;
  /** Null unless the consistency model allows stale reads. */
  readonly #secondSteps: SecondSteps | null;
  readonly #operationsPerArrival: number;
  /** The keys that have not retired. */
  readonly #activeKeys: KeyState[];
  /** All keys, including the retired ones. */
  readonly #byKey: Map<JsonValue, KeyState>;
  readonly #retired: KeyState[] = [];
  /** The writes that wait for a follow-up, each with the index of the node that took it. */
  readonly #followUps: { readonly state: KeyState; readonly node: number }[] = [];
  readonly #numberOption: NumberOption;
  readonly #options: WorkloadOptions;
  /** For each thread, the index of the node that it talks to. */
  readonly #nodeByThread: number[];
  readonly #successorOf: (key: string) => string;
  /** The last unique value that was written. */
  #lastValue = 0;
  /** Whether each active key has had its first put. This saves a search for each operation. */
  #isAllWritten = false;
  /** When the last burst was due, and the key that it is on. */
  #burst: { readonly intendedMs: number; readonly state: KeyState } | null = null;

  constructor(
    { keys, options, seed, numberOption }: LoadContext,
    private readonly shape: RegisterShape,
  ) {
    const random = createRandom(seed, shape.name);
    this.#random = random.fork("choices");
    this.#pick = pickerOf(options);
    const makeSecondSteps = installedExtensions<WorkloadsExtension>().find(
      ({ secondSteps }) => secondSteps,
    )?.secondSteps;
    this.#secondSteps =
      allowsStaleReads(options.consistency) && makeSecondSteps !== undefined
        ? makeSecondSteps({
            keys,
            nodes: options.nodes,
            random: random.fork("second steps"),
            pick: this.#pick,
            readShare: numberOption("read_share"),
            uniqueValue: () => this.#uniqueValue(),
          })
        : null;

    this.#operationsPerArrival = this.#secondSteps === null ? 1 : 2;
    const ratePerS = options.ratePerS / this.#operationsPerArrival;
    this.#arrivals = arrivalsOf(random.fork("arrivals"), { ...options, ratePerS }, numberOption("burst"));
    this.#numberOption = numberOption;
    this.#options = options;

    const small = smallDomainKeys(keys, options, numberOption("small_domain_share"));
    this.#activeKeys = keys.map((key, index) => {
      // A key retires when its count of operations reaches a limit. The counts start evenly spread between 0 and that
      // limit, so that the keys do not all retire at once.
      const used = shape.retire === undefined ? 0 : Math.floor((index * numberOption(shape.retire.name)) / keys.length);
      return { ...newKeyState(key, small.has(key)), operations: used };
    });

    this.#byKey = new Map(this.#activeKeys.map((state) => [state.key, state]));
    this.#nodeByThread = Array.from({ length: options.concurrency }, (_, thread) => thread % options.nodes.length);
    this.#successorOf = keySuccessors(keys, options);
  }

  /** All keys; if keys retire, only those with an acknowledged write. */
  get keys(): readonly string[] {
    const states = [...this.#byKey.values()];
    const wanted = this.shape.retire === undefined ? states : states.filter(({ acknowledged }) => acknowledged);
    return wanted.map(({ key }) => key);
  }

  next(context: GeneratorContext): GeneratorStep {
    const { timeLimitMs } = this.#options;
    const secondSteps = this.#secondSteps;
    if (secondSteps === null)
      return nextStep(this.#arrivals, timeLimitMs, context, (arrival) => this.#choose(arrival, context));

    const firstStep = (arrival: Arrival): PlannedOperation => secondSteps.sent(this.#choose(arrival, context));
    const secondStep = (): PlannedOperation | null => {
      const operation = secondSteps.next(context);
      // A second put is a flag or an answer. It shows most if it is read the moment that it reaches another node, and
      // that may be before it is acknowledged.
      if (operation?.function === "put") this.#queueFollowUp(operation);
      return operation;
    };
    return nextStep(this.#arrivals, timeLimitMs, context, firstStep, secondStep);
  }

  #queueFollowUp({ key, thread }: PlannedOperation): void {
    const state = this.#byKey.get(key);
    if (state !== undefined) this.#followUps.push({ state, node: this.#nodeOf(thread) });
    if (this.#followUps.length > maxFollowUps) this.#followUps.shift();
  }

  #choose({ intendedMs, threads: freeThreads }: Arrival, context: GeneratorContext): PlannedOperation {
    const random = this.#random;
    // The key of the current burst, or null if this operation is the first at its time.
    const burstKey = this.#burst?.intendedMs === intendedMs ? this.#burst.state : null;
    /** Builds the operation, and notes its key for the rest of the burst and for the key's retirement. */
    const plan = (thread: number, state: KeyState, name: string, input: JsonValue): PlannedOperation => {
      // The anomalies for which second steps look need simultaneous writes of different keys, and not of one.
      const sharesKey = this.#numberOption("burst") > 1 && this.#secondSteps === null;
      this.#burst = sharesKey ? { intendedMs, state } : null;
      this.#countOperation(state);
      const operation = { thread, function: name, key: state.key, input, intendedMs, phase: "load" as const };
      return this.shape.roam === undefined ? operation : { ...operation, ...this.#roam(thread, this.shape.roam) };
    };

    // One random number from 0 to 1 decides the function. Below `read_share` it gives a get, within the next
    // `cas_share` a cas, and above that a put.
    const readShare = this.#numberOption("read_share");
    const lowestDraw = context.extra === "write" && readShare < 1 ? readShare : 0;
    const draw = lowestDraw + (1 - lowestDraw) * random.unit();
    const writers = freeThreads.filter((thread) => !isReadOnlyThread(thread, this.#options));
    const unwritten = this.#isAllWritten ? undefined : this.#activeKeys.find((state) => !state.written);
    this.#isAllWritten = unwritten === undefined;

    // If only read-only threads are free, the operation becomes a read even if a write was drawn. The other threads
    // probably hang in writes then, which is just when a stale read is most likely.
    const wantsRead = (unwritten === undefined && draw < readShare) || context.writesRest === true;
    if (writers.length === 0 || wantsRead) {
      const wantsFollowUp = burstKey === null && random.chance(this.#numberOption("follow_up_share"));
      const followUp = wantsFollowUp ? this.#followUps.pop() : undefined;
      const reader = pickReader(freeThreads, followUp?.node, (free) => this.#nodeOf(free), random, this.#options);
      return plan(reader, burstKey ?? followUp?.state ?? this.#drawKeyToRead(), "get", null);
    }

    const thread = random.pick(writers);
    if (unwritten !== undefined) {
      unwritten.written = true;
      return plan(thread, unwritten, "put", this.#valueToPut(unwritten, context));
    }

    // A write stays on the key of its burst, unless that key has retired.
    const staysOnBurstKey = burstKey !== null && this.#activeKeys.includes(burstKey);
    const state = staysOnBurstKey ? burstKey : this.#pick(random, this.#activeKeys);
    const wantsCas = draw < readShare + this.#numberOption("cas_share");
    const expected = wantsCas ? this.#drawExpected(state) : null;
    if (expected !== null)
      return plan(thread, state, "cas", { expected, new: this.#valueToSwapIn(state, expected, context) });

    // A key is deleted only after a write of it has succeeded, so that each key has had a value.
    const { deleteShare = 0 } = this.shape;
    if (deleteShare > 0 && state.acknowledged && random.chance(deleteShare)) return plan(thread, state, "delete", null);

    const writer = this.#secondSteps?.writerFor(state.key, writers) ?? thread;
    return plan(writer, state, "put", this.#valueToPut(state, context));
  }

  #nodeOf(thread: number): number {
    return this.#nodeByThread[thread] ?? thread % this.#options.nodes.length;
  }

  /** Moves a thread to a random other node, if the clients of this workload roam. */
  #changeNode(thread: number): void {
    const nodeCount = this.#options.nodes.length;
    if (this.shape.roam === undefined || nodeCount < 2) return;
    this.#nodeByThread[thread] = (this.#nodeOf(thread) + this.#random.integer(1, nodeCount - 1)) % nodeCount;
  }

  /** Lets a roaming client change nodes by chance, and returns the node that it talks to afterwards. */
  #roam(thread: number, roam: OptionDeclaration): { readonly node?: NodeName } {
    if (this.#random.chance(this.#numberOption(roam.name))) this.#changeNode(thread);
    const node = this.#options.nodes[this.#nodeOf(thread)];
    return node === undefined ? {} : { node };
  }

  /** Mostly returns an active key, and now and then a retired one, whose value must not change any more. */
  #drawKeyToRead(): KeyState {
    if (this.#retired.length > 0 && this.#random.chance(retiredReadShare)) return this.#random.pick(this.#retired);
    return this.#pick(this.#random, this.#activeKeys);
  }

  /** Counts an operation. Retires the key at its limit, once a write was acknowledged. */
  #countOperation(state: KeyState): void {
    const { retire } = this.shape;
    state.operations += 1;
    if (retire === undefined || state.operations < this.#numberOption(retire.name) || !state.acknowledged) return;

    const index = this.#activeKeys.indexOf(state);
    if (index === -1) return;

    const replacement = newKeyState(this.#successorOf(state.key), state.smallDomain);
    this.#activeKeys[index] = replacement;
    this.#isAllWritten = false;
    this.#byKey.set(replacement.key, replacement);

    this.#retired.push(state);
    if (this.#retired.length > maxRetired) this.#retired.shift();
  }

  /** Draws the value that a cas expects. Returns null if no answer has shown a value of the key yet. */
  #drawExpected(state: KeyState): JsonValue {
    const newest = state.recent.at(-1) ?? null;
    if (newest === null || this.#random.chance(this.shape.expectNewest)) return newest;
    return this.#random.pick(state.smallDomain ? this.shape.domain : state.recent);
  }

  #valueToPut(state: KeyState, context: GeneratorContext): JsonValue {
    return state.smallDomain ? this.#random.pick(this.shape.domain) : sizedValue(this.#uniqueValue(), context);
  }

  #uniqueValue(): number {
    this.#lastValue += 1;
    return this.#lastValue;
  }

  /** The new value of a cas. In a small domain, that is the next value of the cycle. */
  #valueToSwapIn(state: KeyState, expected: JsonValue, context: GeneratorContext): JsonValue {
    if (!state.smallDomain) return sizedValue(this.#uniqueValue(), context);

    const { domain } = this.shape;
    const index = domain.findIndex((value) => value === expected);
    return domain[(index + 1) % domain.length] ?? null;
  }

  update(update: GeneratorUpdate): void {
    const { nowMs, operation, reply } = update;
    this.#secondSteps?.completed(update);
    this.#arrivals.completed(operation.thread, nowMs);
    const answer = answerOf(reply, operation, nowMs);
    if (answer === null) return this.#changeNode(operation.thread);

    const state = this.#byKey.get(operation.key);
    if (state === undefined) return;
    const { seen: value, swapped } = answer;
    if (value !== null && state.recent.at(-1) !== value) {
      state.recent.push(value);
      if (state.recent.length > maxRecent) state.recent.shift();
    }

    if (!swapped) return;
    state.acknowledged = true;
    if (this.#secondSteps === null) this.#queueFollowUp(operation);
  }

  droppedArrivals(): number {
    return this.#arrivals.dropped * this.#operationsPerArrival;
  }
}

/**
 * Chooses the keys with a small domain. In a sharded system, each group of nodes serves some of the keys. The first
 * `share` of each group's keys are chosen, so that every group gets both sorts of keys.
 */
function smallDomainKeys(keys: readonly string[], options: WorkloadOptions, share: number): ReadonlySet<string> {
  const byGroup = Map.groupBy(keys, options.groupOfKey);
  return new Set([...byGroup.values()].flatMap((inGroup) => inGroup.slice(0, Math.floor(inGroup.length * share))));
}
