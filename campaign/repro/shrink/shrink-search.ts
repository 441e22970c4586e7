// What all passes of the shrinker share: the smallest failing run so far, and the tries that are left.
import { createHash } from "node:crypto";
import { isAsBad } from "../../../checker/index.js";
import { simulateAndJudge, type JudgedSimulation } from "../../../plan/index.js";
import type { Plan, SystemWithParts } from "../../../run/index.js";
import { needsGuard, type TryRun } from "../../batch/guard.js";
import type { SeenViolation } from "../../batch/run-summary.js";
import { ddmin } from "./ddmin.js";
import type { ListIn } from "./plan-lists.js";
import { variationOf } from "../variations.js";

export interface ShrinkOptions {
  readonly plan: Plan;
  readonly system: SystemWithParts;
  /** The failure must have one of these classes, and be as bad as the plan's own. A program's must only keep its checker. */
  readonly classes: readonly string[];
  /** A program keeps its number of nodes, because it may work with no other. */
  readonly keepsNodes?: boolean;
  /** Tries a program's candidates. Default: a new thread. */
  readonly tryRun?: TryRun;
  readonly limitMs: number;
  /** Clock of the limit; default: wall time. Use processor time on a shared machine. */
  readonly nowMs?: () => number;
  onProgress(progress: ShrinkProgress): void;
}

export interface ShrinkProgress {
  readonly tried: number;
  readonly faults: number;
  readonly operations: number;
}

export interface Shrunk {
  readonly hunted: JudgedSimulation;
  readonly tried: number;
  /** By `nowMs`. */
  readonly elapsedMs: number;
  /** The limit of time ended the search. */
  readonly isOutOfTime: boolean;
  /** Why the first candidate without a verdict had none, such as a program that never waits. */
  readonly unjudged: string | null;
}

/** Maximum number of candidates. */
const triesMax = 5_000;

export class Search {
  readonly #nowMs: () => number;
  readonly #beganMs: number;
  #tried = 0;
  #longestMs = 0;
  /** The candidates of a program that did not fail. Each round would try many of them again. */
  readonly #passed = new Set<string>();
  #unjudged: string | null = null;
  protected best: JudgedSimulation | null = null;

  constructor(
    protected readonly options: ShrinkOptions,
    private readonly tryRun: TryRun,
  ) {
    this.#nowMs = options.nowMs ?? (() => performance.now());
    this.#beganMs = this.#nowMs();
  }

  protected result(): Shrunk | null {
    const hunted = this.best;
    if (hunted === null) return null;
    const isOutOfTime = this.#tried < triesMax && !this.hasTime();
    return {
      hunted,
      isOutOfTime,
      tried: this.#tried,
      elapsedMs: this.#nowMs() - this.#beganMs,
      unjudged: this.#unjudged,
    };
  }

  protected get plan(): Plan {
    return this.best?.plan ?? this.options.plan;
  }

  /** Whether the slowest candidate so far would still fit into the limit. */
  protected hasTime(): boolean {
    return this.#tried < triesMax && this.#nowMs() - this.#beganMs + this.#longestMs < this.options.limitMs;
  }

  /** Runs a candidate and keeps it when it fails in the same way. */
  protected async fails(plan: Plan): Promise<boolean> {
    this.#tried += 1;
    const { system, onProgress } = this.options;
    let hunted: JudgedSimulation;
    const beganMs = this.#nowMs();
    try {
      if (needsGuard(plan) && !(await this.#failsInThread(plan))) return false;
      hunted = await simulateAndJudge(plan, system);
    } catch {
      // A plan that cannot run does not reproduce the failure.
      return false;
    } finally {
      this.#longestMs = Math.max(this.#longestMs, this.#nowMs() - beganMs);
    }
    if (!this.#isSameFailure(hunted.verdict.violations)) return false;
    this.best = hunted;
    onProgress({ tried: this.#tried, faults: hunted.run.faults, operations: hunted.verdict.counts.operations });
    return true;
  }

  async #failsInThread(plan: Plan): Promise<boolean> {
    const hash = createHash("sha1").update(JSON.stringify(plan)).digest("base64");
    if (this.#passed.has(hash)) return false;
    const run = await this.tryRun(plan);
    this.#unjudged ??= run.error?.message ?? null;
    const fails = this.#isSameFailure(run.violations ?? []);
    if (!fails) this.#passed.add(hash);
    return fails;
  }

  #isSameFailure(violations: readonly SeenViolation[]): boolean {
    const [worst] = violations;
    const [before] = this.best?.verdict.violations ?? [];
    if (worst === undefined) return false;
    // One mistake of a program shows in many classes, and the simplest one explains it best.
    if (before !== undefined && this.plan.program !== undefined) return worst.checker === before.checker;
    const isSameClass = violations.some((violation) => this.options.classes.includes(violation.class));
    // Data loss must not shrink to mere unavailability.
    return isSameClass && (before === undefined || isAsBad(worst.class, before.class));
  }

  /** Tries a candidate with several seeds, while time remains. */
  protected async failsAnywhere(plan: Plan, seeds: number): Promise<boolean> {
    for (let other = 0; other < seeds && this.hasTime(); other += 1)
      if (await this.fails(variationOf(plan, other))) return true;
    return false;
  }

  /** Shortens a list with ddmin. */
  protected async fewer<T>({ of, put }: ListIn<T>, seeds: number): Promise<void> {
    const fails = (left: readonly T[], size: number): Promise<boolean> =>
      this.failsAnywhere(put(this.plan, left), size >= 4 ? seeds : Math.ceil(seeds / 2));
    await ddmin(of(this.plan), fails, () => this.hasTime());
  }
}
