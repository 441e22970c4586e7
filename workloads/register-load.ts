// Generates get, put and cas over several keys. `register.ts` explains the design.
import { grouped } from "../checker/index.js";
import type { NodeName } from "../cluster/index.js";
import { createRandom, type Random } from "../common/index.js";
import { type JsonValue } from "../history/index.js";
import type { Arrival, ArrivalSource } from "./arrivals.js";
import { nextStep, readerAmong, readsOnly, type Beginning } from "./generated-workload.js";
import type { Generator, GeneratorContext, GeneratorStep, GeneratorUpdate, PlannedOperation } from "./generator.js";
import { keySuccessors } from "./keys.js";
import { arrivalsOf, pickerOf } from "./load-shape.js";
import { answerOf } from "./objects.js";
import type { OwnOption } from "./options.js";
import type { WorkloadOptions } from "./workload.js";

/** The parameters in which register workloads differ. */
export interface RegisterShape {
  /** Names the random stream. */
  readonly name: string;
  /** The values of a small-domain key, in the order in which cas cycles through them. */
  readonly domain: readonly string[];
  /** Chance that a cas expects the newest value. The others cause mismatches on purpose. */
  readonly expectNewest: number;
  /** The chance of changing nodes before an operation; errors always cause a change. Default: pinned. */
  readonly roam?: OwnOption;
  /** After so many operations, a new key of the same group replaces a key. Default: never. */
  readonly retire?: OwnOption;
}

/** How many recent values of a key are kept for cas to expect. */
const maxRecent = 4;
/** Keys just written that wait for a read through another node. */
const maxFollowUps = 32;
/** Retired keys that are still read now and then, and how often. */
const maxRetired = 16;
const retiredReadShare = 0.05;

interface KeyState {
  readonly key: string;
  readonly smallDomain: boolean;
  /** Newest last. Never null, because an absent value cannot be swapped. */
  readonly recent: JsonValue[];
  written: boolean;
  /** A write was acknowledged. */
  acknowledged: boolean;
  operations: number;
}

const fresh = (key: string, small: boolean): KeyState => ({
  key,
  smallDomain: small,
  recent: [],
  written: false,
  acknowledged: false,
  operations: 0,
});

export class RegisterLoad implements Generator {
  readonly #random: Random;
  readonly #arrivals: ArrivalSource;
  readonly #pick: <T>(random: Random, items: readonly T[]) => T;
  readonly #states: KeyState[];
  readonly #byKey: Map<JsonValue, KeyState>;
  readonly #retired: KeyState[] = [];
  readonly #followUps: { readonly state: KeyState; readonly node: number }[] = [];
  readonly #own: Beginning["own"];
  readonly #options: WorkloadOptions;
  /** The node that each thread asks. */
  readonly #at: number[];
  readonly #successorOf: (key: string) => string;
  #lastValue = 0;
  #isAllWritten = false;
  /** When the last burst was due, and the key that it is on. */
  #burst: { readonly intendedMs: number; readonly state: KeyState } | null = null;

  constructor(
    { keys, options, seed, own }: Beginning,
    private readonly shape: RegisterShape,
  ) {
    const random = createRandom(seed, shape.name);
    this.#random = random.fork("choices");
    this.#arrivals = arrivalsOf(random.fork("arrivals"), options, own("burst"));
    this.#pick = pickerOf(options);
    this.#own = own;
    this.#options = options;
    const small = smallDomainKeys(keys, options, own("small_domain_share"));
    this.#states = keys.map((key, place) => {
      // Stagger the counts, so that the keys do not all retire at once.
      const used = shape.retire === undefined ? 0 : Math.floor((place * own(shape.retire.name)) / keys.length);
      return { ...fresh(key, small.has(key)), operations: used };
    });
    this.#byKey = new Map(this.#states.map((state) => [state.key, state]));
    this.#at = Array.from({ length: options.concurrency }, (_, thread) => thread % options.nodes.length);
    this.#successorOf = keySuccessors(keys, options.groupOfKey);
  }

  /** All keys; if keys retire, only those with an acknowledged write. */
  get keys(): readonly string[] {
    const states = [...this.#byKey.values()];
    const wanted = this.shape.retire === undefined ? states : states.filter(({ acknowledged }) => acknowledged);
    return wanted.map(({ key }) => key);
  }

  next(context: GeneratorContext): GeneratorStep {
    return nextStep(this.#arrivals, this.#options.timeLimitMs, context, (arrival) => this.#choose(arrival));
  }

  #choose({ intendedMs, threads: freeThreads }: Arrival): PlannedOperation {
    const random = this.#random;
    const burst = this.#burst?.intendedMs === intendedMs ? this.#burst.state : null;
    // A retired key is only read.
    const burstOnLive = burst !== null && this.#states.includes(burst) ? burst : null;
    const plan = (thread: number, state: KeyState, name: string, input: JsonValue): PlannedOperation => {
      this.#burst = this.#own("burst") > 1 ? { intendedMs, state } : null;
      this.#count(state);
      const operation = { thread, function: name, key: state.key, input, intendedMs, phase: "load" as const };
      return this.shape.roam === undefined ? operation : { ...operation, ...this.#roam(thread, this.shape.roam) };
    };
    const draw = random.unit();
    const writers = freeThreads.filter((thread) => !readsOnly(thread, this.#options));
    const unwritten = this.#isAllWritten ? undefined : this.#states.find((state) => !state.written);
    this.#isAllWritten = unwritten === undefined;
    // If only read-only threads are free, a write becomes a read. Reads reveal most just then.
    if (writers.length === 0 || (unwritten === undefined && draw < this.#own("read_share"))) {
      const followUp =
        burst === null && random.chance(this.#own("follow_up_share")) ? this.#followUps.pop() : undefined;
      const nodeOf = (one: number): number => this.#nodeOf(one);
      const thread = readerAmong(freeThreads, followUp?.node, nodeOf, random, this.#options);
      return plan(thread, burst ?? followUp?.state ?? this.#toRead(), "get", null);
    }
    const thread = random.pick(writers);
    if (unwritten !== undefined) {
      unwritten.written = true;
      return plan(thread, unwritten, "put", this.#valueFor(unwritten));
    }
    const state = burstOnLive ?? this.#pick(random, this.#states);
    const expected = draw < this.#own("read_share") + this.#own("cas_share") ? this.#expectedOf(state) : null;
    if (expected === null) return plan(thread, state, "put", this.#valueFor(state));
    return plan(thread, state, "cas", { expected, new: this.#successor(state, expected) });
  }

  #nodeOf(thread: number): number {
    return this.#at[thread] ?? thread % this.#options.nodes.length;
  }

  #moveOn(thread: number): void {
    const nodes = this.#options.nodes.length;
    if (this.shape.roam === undefined || nodes < 2) return;
    this.#at[thread] = (this.#nodeOf(thread) + this.#random.integer(1, nodes - 1)) % nodes;
  }

  /** The node that a roaming client asks. */
  #roam(thread: number, roam: OwnOption): { readonly node?: NodeName } {
    if (this.#random.chance(this.#own(roam.name))) this.#moveOn(thread);
    const node = this.#options.nodes[this.#nodeOf(thread)];
    return node === undefined ? {} : { node };
  }

  /** Mostly a key in use; now and then one that is retired, which must not change any more. */
  #toRead(): KeyState {
    if (this.#retired.length > 0 && this.#random.chance(retiredReadShare)) return this.#random.pick(this.#retired);
    return this.#pick(this.#random, this.#states);
  }

  /** Counts an operation. Retires the key at its limit, once a write was acknowledged. */
  #count(state: KeyState): void {
    const { retire } = this.shape;
    state.operations += 1;
    if (retire === undefined || state.operations < this.#own(retire.name) || !state.acknowledged) return;
    const place = this.#states.indexOf(state);
    if (place === -1) return;
    const born = fresh(this.#successorOf(state.key), state.smallDomain);
    this.#states[place] = born;
    this.#isAllWritten = false;
    this.#byKey.set(born.key, born);
    this.#retired.push(state);
    if (this.#retired.length > maxRetired) this.#retired.shift();
  }

  /** A recently seen value; null if there is none. */
  #expectedOf(state: KeyState): JsonValue {
    const newest = state.recent.at(-1) ?? null;
    if (newest === null || this.#random.chance(this.shape.expectNewest)) return newest;
    return this.#random.pick(state.smallDomain ? this.shape.domain : state.recent);
  }

  #valueFor(state: KeyState): JsonValue {
    return state.smallDomain ? this.#random.pick(this.shape.domain) : (this.#lastValue += 1);
  }

  #successor(state: KeyState, expected: JsonValue): JsonValue {
    if (!state.smallDomain) return (this.#lastValue += 1);
    const { domain } = this.shape;
    const place = domain.findIndex((value) => value === expected);
    return domain[(place + 1) % domain.length] ?? null;
  }

  update({ nowMs, operation, reply }: GeneratorUpdate): void {
    this.#arrivals.completed(operation.thread, nowMs);
    const answer = answerOf(reply, operation, nowMs);
    if (answer === null) return this.#moveOn(operation.thread);
    const state = this.#byKey.get(operation.key);
    if (state === undefined) return;
    const { seen: value, swapped } = answer;
    if (value !== null && state.recent.at(-1) !== value) {
      state.recent.push(value);
      if (state.recent.length > maxRecent) state.recent.shift();
    }
    if (!swapped) return;
    state.acknowledged = true;
    this.#followUps.push({ state, node: this.#nodeOf(operation.thread) });
    if (this.#followUps.length > maxFollowUps) this.#followUps.shift();
  }

  droppedArrivals(): number {
    return this.#arrivals.dropped;
  }
}

/** Takes the first keys of each group, so that every group gets both sorts of keys. */
function smallDomainKeys(keys: readonly string[], options: WorkloadOptions, share: number): ReadonlySet<string> {
  const byGroup = grouped(keys, options.groupOfKey);
  return new Set([...byGroup.values()].flatMap((inGroup) => inGroup.slice(0, Math.floor(inGroup.length * share))));
}
