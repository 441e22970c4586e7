// One key of a live history. Its events wait in a queue until the first one's outcome is known.
import type { JsonValue, Operation } from "../../history/index.js";
import { EngineGaveUp, type GivenUp, type LiveEngine } from "./engine.js";
import { translateToRegister, valueKey, writtenBy, type LiveOperation, type ValueKey } from "./operation.js";
import { registerRules } from "./rules.js";
import { seedsOf } from "./seeds.js";
import { Sweep, type SweepLimits } from "./sweep.js";
import { Zones } from "./zones.js";

/** How many configurations a sweep may begin with when it takes over. */
const maxSeeds = 4096;

export type KeyStatus =
  | { readonly kind: "valid" }
  | { readonly kind: "violation"; readonly operation: LiveOperation }
  | { readonly kind: "given-up"; readonly why: GivenUp };

const valid: KeyStatus = { kind: "valid" };

export abstract class LiveKey {
  #status: KeyStatus = valid;
  /** Holds each operation twice, for its call and for its return. */
  #queue: LiveOperation[] = [];
  #head = 0;
  #swept = 0;
  /** The events that were waiting when the key was given up. */
  #leftWaiting = 0;

  constructor(readonly key: JsonValue) {}

  get status(): KeyStatus {
    return this.#status;
  }

  /** The number of events that wait for the outcome of the oldest operation. */
  get waiting(): number {
    return this.#leftWaiting + this.#queue.length - this.#head;
  }

  get swept(): number {
    return this.#swept;
  }

  /** Estimates memory use as waiting events plus retained operations. */
  get held(): number {
    return this.waiting + this.retained;
  }

  called(operation: LiveOperation): void {
    if (this.#status !== valid) return;
    this.announce(operation);
    this.#queue.push(operation);
  }

  /** Queues a return, once all events up to its time have arrived. Call `advance` next. */
  returned(operation: LiveOperation): void {
    if (this.#status === valid) this.#queue.push(operation);
  }

  /** Processes all events that need not wait. */
  advance(): void {
    while (this.#status === valid && this.#head < this.#queue.length) {
      const operation = this.#queue[this.#head];
      if (operation === undefined || !(operation.settled || operation.swept)) break;
      this.#head += 1;
      this.#swept += 1;
      try {
        this.#act(operation);
      } catch (error) {
        if (!(error instanceof EngineGaveUp)) throw error;
        this.giveUp(error.why);
      }
    }
    this.#compact();
  }

  giveUp(why: GivenUp): void {
    this.#end({ kind: "given-up", why });
  }

  #act(operation: LiveOperation): void {
    if (!operation.swept) {
      operation.swept = true;
      if (operation.outcome === "fail") this.retract(operation);
      else this.sweepCall(operation);
    } else if (!this.sweepReturn(operation)) this.#end({ kind: "violation", operation });
  }

  #end(status: KeyStatus): void {
    this.#status = status;
    this.#leftWaiting = this.#queue.length - this.#head;
    this.#queue = [];
    this.#head = 0;
    this.forget();
  }

  #compact(): void {
    if (this.#head === this.#queue.length) {
      if (this.#head > 0) this.#queue = [];
      this.#head = 0;
    } else if (this.#head > 1024 && this.#head > this.#queue.length / 2) {
      this.#queue = this.#queue.slice(this.#head);
      this.#head = 0;
    }
  }

  protected abstract get retained(): number;
  protected abstract announce(operation: LiveOperation): void;
  /** Undoes `announce`. */
  protected abstract retract(operation: LiveOperation): void;
  protected abstract sweepCall(operation: LiveOperation): void;
  protected abstract sweepReturn(operation: LiveOperation): boolean;
  /** Frees the engine's memory. */
  protected abstract forget(): void;
}

/** A key of any model. */
export class ModelKey extends LiveKey {
  #engine: LiveEngine | null;
  readonly #mayWrite: (operation: Operation) => boolean;

  /** `mayWrite`: whether an operation of unknown outcome can have changed anything. */
  constructor(key: JsonValue, engine: LiveEngine, mayWrite: (operation: Operation) => boolean) {
    super(key);
    this.#engine = engine;
    this.#mayWrite = mayWrite;
  }

  protected get retained(): number {
    return this.#engine?.held ?? 0;
  }

  protected announce(): void {}
  protected retract(): void {}

  protected sweepCall(operation: LiveOperation): void {
    if (operation.outcome === "ok" || this.#mayWrite(operation)) this.#engine?.call(operation);
  }

  protected sweepReturn(operation: LiveOperation): boolean {
    return this.#engine?.return(operation) ?? true;
  }

  protected forget(): void {
    this.#engine = null;
  }
}

/** A register key. It needs no search while each value has an unambiguous writer. */
export class RegisterKey extends LiveKey {
  readonly #limits: SweepLimits;
  readonly #pending = new Map<ValueKey, number>();
  #zones: Zones | null;
  #sweep: Sweep<ValueKey> | null = null;

  constructor(key: JsonValue, initial: JsonValue, limits: SweepLimits) {
    super(key);
    this.#limits = limits;
    this.#zones = new Zones(valueKey(initial), this.#pending);
  }

  protected get retained(): number {
    return (this.#zones ?? this.#sweep)?.held ?? 0;
  }

  protected announce(operation: LiveOperation): void {
    if (this.#zones === null) return;
    const value = writtenBy(operation);
    if (value !== undefined) this.#pending.set(value, (this.#pending.get(value) ?? 0) + 1);
  }

  protected retract(operation: LiveOperation): void {
    if (this.#zones === null) return;
    const value = writtenBy(operation);
    if (value === undefined) return;
    const left = (this.#pending.get(value) ?? 0) - 1;
    if (left > 0) this.#pending.set(value, left);
    else this.#pending.delete(value);
  }

  protected sweepCall(operation: LiveOperation): void {
    this.retract(operation);
    translateToRegister(operation);
    if (operation.word === "nothing" || operation.word === "contradiction") return;
    if (this.#zones !== null && !this.#zones.admits(operation)) this.#changeOver(this.#zones);
    (this.#zones ?? this.#sweep)?.call(operation);
  }

  protected sweepReturn(operation: LiveOperation): boolean {
    if (operation.word === "contradiction") return false;
    return (this.#zones ?? this.#sweep)?.return(operation) ?? true;
  }

  protected forget(): void {
    this.#zones = null;
    this.#sweep = null;
    this.#pending.clear();
  }

  #changeOver(zones: Zones): void {
    const { open, unknown, seeds } = seedsOf(zones, maxSeeds);
    const sweep = new Sweep<ValueKey>(registerRules, null, this.#limits);
    sweep.seed(open, unknown, seeds);
    this.#sweep = sweep;
    this.#zones = null;
    this.#pending.clear();
  }
}
