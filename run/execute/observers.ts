// The list of all observers of a run, and the class that calls their hooks. observer.ts explains what an observer is.
import type { Checker, ProgressSubject } from "../../checker/index.js";
import type { StatusSample } from "../../cluster/index.js";
import { installedExtensions } from "../../common/index.js";
import { runnerEvents, type History, type Recorder } from "../../history/index.js";
import type { Generator } from "../../workloads/index.js";
import type { RunExtension } from "../extension.js";
import { catchUpCheck } from "./between-trials/catch-up.js";
import type { CreateCheck } from "./between-trials/check.js";
import { digestCheck } from "./between-trials/digests.js";
import { eachServesCheck } from "./between-trials/each-serves.js";
import { rereadCheck } from "./between-trials/rereads.js";
import { stuckWritesCheck } from "./between-trials/stuck-writes.js";
import { collectDecidedLogs } from "./collectors/decided-logs.js";
import { collectDetours } from "./collectors/detours.js";
import { collectFlushes } from "./collectors/flushes.js";
import { collectMissingEffects } from "./collectors/missing-effects.js";
import { collectPowerCuts } from "./collectors/power-cuts.js";
import { collectReplicaDigests } from "./collectors/replica-digests.js";
import { collectSnapshotCounts } from "./collectors/snapshot-counts.js";
import { collectUsedLinks } from "./collectors/used-links.js";
import { sendInBursts } from "./load/burst-load.js";
import { applyLoadChanges } from "./load/changed-load.js";
import { withholdCalls } from "./load/withheld-calls.js";
import type { EndOfLoad, FinalReads, Findings, LoadContext, Observe, Observer, RunContext } from "./observer.js";
import { readBeforeWrites } from "./read-before-write.js";
import { type BackgroundContext, type BackgroundRequests } from "./background-requests.js";

// Each hook is called for one observer at a time: first for these, then for those of the extensions, and then for the
// last ones below. So this is also the order of their events, and the first wrapper of the load is the innermost.
const firstObservers: readonly Observe[] = [
  withholdCalls,
  sendInBursts,
  applyLoadChanges,
  readBeforeWrites,

  collectSnapshotCounts,
  collectPowerCuts,
  collectFlushes,
  collectUsedLinks,
  collectDetours,
  collectDecidedLogs,
  collectReplicaDigests,
  collectMissingEffects,

  // The wait for catch-ups needs the load, so it comes before any check that lets the load rest.
  () => ({ betweenTrials: catchUpCheck }),
];

/**
 * The last observers check the system with further requests, which could free what is stuck. So the waits of the
 * extensions come before them.
 */
const lastObservers: readonly Observe[] = [
  () => ({ betweenTrials: eachServesCheck }),
  () => ({ betweenTrials: stuckWritesCheck }),
  () => ({ betweenTrials: digestCheck }),
  () => ({ betweenTrials: rereadCheck }),
];

/** The observers of one run. */
export class Observers {
  /** The names of the extensions that have given an observer. */
  readonly extensions: readonly string[];
  readonly #observers: readonly Observer[];
  #findings: Findings = {};

  constructor(run: RunContext) {
    const createAll = (rows: readonly Observe[]): Observer[] => rows.flatMap((observe) => observe(run) ?? []);
    const ofExtensions = installedExtensions<RunExtension>().flatMap(({ name, observe }) => {
      const observer = observe?.(run) ?? null;
      return observer === null ? [] : [{ name, observer }];
    });

    this.extensions = ofExtensions.map(({ name }) => name);
    this.#observers = [
      ...createAll(firstObservers),
      ...ofExtensions.map(({ observer }) => observer),
      ...createAll(lastObservers),
    ];
  }

  get checks(): readonly CreateCheck[] {
    return this.#observers.flatMap((observer) => observer.betweenTrials?.bind(observer) ?? []);
  }

  get awaits(): readonly ProgressSubject[] {
    return this.#observers.flatMap(({ awaits = [] }) => awaits);
  }

  get checkers(): readonly Checker[] {
    return this.#observers.flatMap(({ checker }) => checker ?? []);
  }

  async afterBoot(interrupted: AbortSignal): Promise<void> {
    for (const observer of this.#observers) await observer.afterBoot?.(interrupted);
  }

  backgroundRequests(context: BackgroundContext): BackgroundRequests | null {
    return this.#observers.find((observer) => "backgroundRequests" in observer)?.backgroundRequests?.(context) ?? null;
  }

  wrapLoad(load: Generator, context: LoadContext): Generator {
    return this.#observers.reduce((inner, observer) => observer.wrapLoad?.(inner, context) ?? inner, load);
  }

  subscribeTo(recorder: Pick<Recorder, "subscribe">): void {
    for (const observer of this.#observers) {
      if (observer.see !== undefined) recorder.subscribe(observer.see.bind(observer));
    }
  }

  beforeLoad(context: LoadContext): void {
    for (const observer of this.#observers) observer.beforeLoad?.(context);
  }

  onStatus(sample: StatusSample): void {
    for (const observer of this.#observers) observer.onStatus?.(sample);
  }

  hasWaitedInVain(history: History): boolean {
    if (runnerEvents(history.others, "stalled").length > 0) return true;
    return this.#observers.some((observer) => observer.hasWaitedInVain?.(history) === true);
  }

  async prolongFinalReads(reads: FinalReads): Promise<void> {
    for (const observer of this.#observers) await observer.prolongFinalReads?.(reads);
  }

  async afterFinalReads(end: EndOfLoad): Promise<void> {
    for (const observer of this.#observers) this.#add(await observer.afterFinalReads?.(end));
  }

  /** Returns all findings of the run. */
  async afterTeardown(): Promise<Findings> {
    for (const observer of this.#observers) this.#add(await observer.afterTeardown?.());
    return this.#findings;
  }

  #add(findings: Findings | void): void {
    if (findings !== undefined) this.#findings = { ...this.#findings, ...findings };
  }
}
