// Shrinks a failing simulated run while it still fails in the same way. Every candidate is run.
//
// First, the generated operations and the world's settings are pinned, so that removing one item
// leaves the others unchanged. Then the shrinker removes scenes, triggers, faults, noise and
// operations, finally by delta debugging (ddmin; Zeller and Hildebrandt, 2002). A removal still
// shifts later random choices, so a candidate that passes is retried with other seeds.
//
// A program has no world. Its faults are pinned instead, and `simpler-plans.ts` has its further candidates.
import { finalReadsOption, listOperations, type ListedOperation, type Plan } from "../../../run/index.js";
import { settingsOption } from "../../../cluster/simulation/index.js";
import { isConnectivity } from "../../../nemesis/index.js";
import { workloadNamed } from "../../../plan/index.js";
import { withGuard } from "../../batch/guard.js";
import {
  faultsIn,
  listedIn,
  operationsIn,
  scenesIn,
  stepsIn,
  triggersIn,
  withNemesis,
  withNodes,
  withWorkload,
} from "./plan-lists.js";
import { withStruckFaults } from "./named-faults.js";
import * as simpler from "./simpler-plans.js";
import { Search, type ShrinkOptions, type Shrunk } from "./shrink-search.js";

/** A load shorter than this shows nothing. */
const shortestLoadMs = 500;
/** Load that is kept after the violation. */
const tailMs = 200;
/** A run of this size is easy to read. */
const smallOperations = 20;
const smallFaults = 5;
/** Lengths of the load's end to try. */
const lastMs = [1_000, 2_000, 4_000, 8_000];
/** Settings that make a crash's effect on the pending batch deterministic. */
const crashes = [
  { keptAtCrashChance: 0, tornAtCrashChance: 1 },
  { keptAtCrashChance: 0, tornAtCrashChance: 0 },
  { keptAtCrashChance: 1, tornAtCrashChance: 0 },
];
/** The smallest group that survives the loss of a node. */
const fewestNodes = 3;
/** Settings without spontaneous faults. */
const calm = { resetEveryMs: 0, tailChance: 0, slowFsyncChance: 0, driftPpm: 1, shortWriteChance: 0 };

/** Shrinks a plan. Returns null if the plan does not fail in the given way. */
export async function shrink(options: ShrinkOptions): Promise<Shrunk | null> {
  return withGuard((tryRun) => new Shrinker(options, options.tryRun ?? tryRun).perform());
}

class Shrinker extends Search {
  #hasNamedFaults = false;

  async perform(): Promise<Shrunk | null> {
    if (!(await this.fails(this.options.plan))) return null;
    await this.#cutAfterViolation();
    await this.#list();
    for (let before = "", seeds = 2; this.hasTime() && this.#goesOn(before, seeds); seeds *= 2) {
      before = this.#shape();
      if (listedIn(this.plan) === null) await this.#list();
      await (this.best?.run.worldSettings === null ? this.#roundOfProgram(seeds) : this.#roundOfWorld(seeds));
    }
    return this.result();
  }

  async #roundOfWorld(seeds: number): Promise<void> {
    await this.#lastSeconds(seeds);
    await this.#fewerNodes(seeds);
    await this.#fewerScenes();
    await this.#fewerTriggers();
    await this.#calmer();
    await this.fewer(faultsIn, seeds);
    await this.#fewerOperations(seeds);
    await this.#cutAfterViolation();
    await this.#shorterFaults();
    await this.#shorterLoad();
    await this.#patient();
  }

  /** The nodes and links of a program have random numbers of their own, so a removal changes less. */
  async #roundOfProgram(seeds: number): Promise<void> {
    if (!this.#hasNamedFaults && this.best !== null) {
      const named = withStruckFaults(this.plan, this.best.run.events, simpler.nodesOf(this.best));
      this.#hasNamedFaults = await this.failsAnywhere(named, seeds);
    }
    await this.#simplify(simpler.onlyCore, seeds / 2);
    await this.#simplify(simpler.calmer(this.options.system.parts?.calmSettings ?? []), seeds);
    await this.#simplify(simpler.lighterLoad, seeds);
    await this.#lastSeconds(seeds);
    await this.#fewerTriggers();
    await this.fewer(faultsIn, seeds / 2);
    await this.fewer(operationsIn, seeds / 2);
    await this.#cutAfterViolation();
    await this.#shorterLoad();
    await this.#simplify(simpler.shorterPauses, seeds);
    await this.#simplify(simpler.mergedFaults, seeds / 2);
    if (this.#hasNamedFaults && this.options.keepsNodes !== true) await this.#simplify(simpler.fewerNodes, seeds / 2);
    await this.#simplify(simpler.simplerFaults, 1);
    if (operationsIn.of(this.plan).length <= smallOperations) await this.#simplify(simpler.fewerClients, 1);
    await this.#simplify(simpler.noIdleClients, seeds / 2);
  }

  /** Tries the candidates in turn. After a success it goes on at the same place among those of the new run. */
  async #simplify(candidatesOf: simpler.Candidates, seeds: number): Promise<void> {
    for (let at = 0; this.best !== null && this.hasTime();) {
      const candidate = candidatesOf(this.best)[at];
      if (candidate === undefined) return;
      if (!(await this.failsAnywhere(candidate, seeds))) at += 1;
    }
  }

  #shape(): string {
    return JSON.stringify(this.plan);
  }

  /** Whether to try another round with more seeds. Large runs get more rounds without progress. */
  #goesOn(before: string, seeds: number): boolean {
    const { run, verdict } = this.best ?? {};
    const small = (verdict?.counts.operations ?? 0) <= smallOperations && (run?.faults ?? 0) <= smallFaults;
    return before !== this.#shape() || seeds <= (small ? 8 : 64);
  }

  /** Lists operations and settings; leaves out the final reads if it fails without them. */
  async #list(): Promise<void> {
    const run = this.best?.run;
    if (run === undefined || !this.hasTime()) return;
    if (workloadNamed(this.plan.workload.name, this.options.system).followsAnswers === true) return;
    const pinned =
      run.worldSettings === null ? this.plan : withNemesis(this.plan, { [settingsOption]: { ...run.worldSettings } });
    const listed = operationsIn.put(pinned, listOperations(run.events));
    if (await this.failsAnywhere(withWorkload(listed, { [finalReadsOption]: false }), 3)) return;
    await this.failsAnywhere(listed, 6);
  }

  /** Removes load and faults after the first violation. */
  async #cutAfterViolation(): Promise<void> {
    const times = this.best?.verdict.violations.flatMap(({ timeNs }) => (timeNs === null ? [] : [timeNs / 1e6])) ?? [];
    if (times.length === 0) return;
    const violatedMs = Math.min(...times);
    const endMs = Math.max(shortestLoadMs, Math.ceil(violatedMs) + tailMs);
    const plan = this.plan;
    const faults = plan.nemesis.faults.filter((fault) => fault.at_ms < endMs);
    const operations = listedIn(plan);
    const early = operations?.filter((operation) => operation.at_ms <= violatedMs) ?? null;
    const shorter = endMs < plan.time_limit_ms || (early?.length ?? 0) < (operations?.length ?? 0);
    if (!shorter || !this.hasTime()) return;
    const cut = { ...plan, time_limit_ms: Math.min(endMs, plan.time_limit_ms), nemesis: { ...plan.nemesis, faults } };
    await this.fails(early === null ? cut : operationsIn.put(cut, early));
  }

  /** Keeps only what happened shortly before the violation, moved to the beginning. */
  async #lastSeconds(seeds: number): Promise<void> {
    const plan = this.plan;
    const operations = listedIn(plan);
    if (operations === null) return;
    for (const keptMs of lastMs) {
      const fromMs = plan.time_limit_ms - keptMs;
      if (fromMs < keptMs / 2 || !this.hasTime()) return;
      const late = <T extends { readonly at_ms: number }>(list: readonly T[]): T[] =>
        list.filter((one) => one.at_ms >= fromMs).map((one) => ({ ...one, at_ms: one.at_ms - fromMs }));
      const triggers = triggersIn.of(plan).map((one) => ({
        ...one,
        from_ms: Math.max(0, one.from_ms - fromMs),
        ...(one.to_ms === undefined ? {} : { to_ms: Math.max(0, one.to_ms - fromMs) }),
      }));
      const faults = late(plan.nemesis.faults).map((fault) => ({ ...fault, at_ms: Math.round(fault.at_ms) }));
      const directed = triggersIn.put(scenesIn.put(plan, late(scenesIn.of(plan))), triggers);
      const shifted = operationsIn.put(faultsIn.put(directed, faults), late(operations));
      if (await this.failsAnywhere({ ...shifted, time_limit_ms: keptMs }, seeds)) return;
    }
  }

  /**
   * Uses as few nodes as possible. Operations must be listed, because generators depend on the
   * nodes.
   */
  async #fewerNodes(seeds: number): Promise<void> {
    const plan = this.plan;
    if (plan.nodes <= fewestNodes || listedIn(plan) === null || !this.hasTime()) return;
    if (this.options.system.refuses(fewestNodes, fewestNodes, plan.settings) !== null) return;
    await this.failsAnywhere(withNodes(plan, fewestNodes), Math.min(seeds, 4));
  }

  async #fewerScenes(): Promise<void> {
    await this.fewer(scenesIn, 2);
    for (const [at, scene] of scenesIn.of(this.plan).entries())
      if (!isConnectivity(scene)) await this.fewer(stepsIn(at), 2);
  }

  async #fewerTriggers(): Promise<void> {
    await this.fewer(triggersIn, 2);
    for (const [at, trigger] of triggersIn.of(this.plan).entries()) {
      if (trigger.times === 1 || !this.hasTime()) continue;
      for (const times of [1, Math.ceil(trigger.times / 3), Math.ceil(trigger.times / 2)]) {
        const fewer = triggersIn.of(this.plan).map((one, other) => (other === at ? { ...one, times } : one));
        if (times < trigger.times && (await this.failsAnywhere(triggersIn.put(this.plan, fewer), 2))) break;
      }
    }
  }

  /** Turns off spontaneous faults: all at once, or one setting at a time. */
  async #calmer(): Promise<void> {
    type Pinned = Readonly<Record<string, number>>;
    const pinned = () => this.plan.nemesis.options[settingsOption] as Pinned | undefined;
    const pin = (more: Pinned): Plan => withNemesis(this.plan, { [settingsOption]: { ...pinned(), ...more } });
    const settings = pinned();
    if (settings === undefined) return;
    const certain = (): boolean => {
      const { keptAtCrashChance: kept, tornAtCrashChance: torn } = this.best?.run.worldSettings ?? settings;
      return kept === 1 || torn === 1 || (kept === 0 && torn === 0);
    };
    for (const crash of crashes) if (!certain()) await this.failsAnywhere(pin(crash), 3);
    const rough = Object.entries(calm).filter(([name, value]) => settings[name] !== value);
    if (rough.length === 0 || (await this.failsAnywhere(pin(calm), 3))) return;
    for (const [name, value] of rough) await this.failsAnywhere(pin({ [name]: value }), 2);
  }

  async #fewerOperations(seeds: number): Promise<void> {
    const keep = async (operations: readonly ListedOperation[], tries: number): Promise<boolean> =>
      operations.length < operationsIn.of(this.plan).length &&
      this.hasTime() &&
      (await this.failsAnywhere(operationsIn.put(this.plan, operations), tries));
    for (const share of [0.05, 0.1, 0.25, 0.5]) {
      const operations = operationsIn.of(this.plan);
      if (await keep(operations.slice(-Math.ceil(operations.length * share)), seeds)) break;
    }
    for (const field of ["key", "thread"] as const)
      for (const value of new Set(operationsIn.of(this.plan).map((one) => one[field])))
        await keep(
          operationsIn.of(this.plan).filter((one) => one[field] !== value),
          seeds,
        );
    await this.fewer(operationsIn, seeds);
  }

  /** Ends the load shortly after the last operation and fault. */
  async #shorterLoad(): Promise<void> {
    const { time_limit_ms: limitMs, nemesis } = this.plan;
    const operations = listedIn(this.plan);
    if (operations === null) return;
    const ends = [
      ...operations.map((operation) => operation.at_ms),
      ...nemesis.faults.map((fault) => fault.at_ms + fault.for_ms),
    ];
    const endMs = Math.ceil(Math.max(shortestLoadMs, ...ends) + shortestLoadMs);
    if (endMs < limitMs && this.hasTime()) await this.failsAnywhere({ ...this.plan, time_limit_ms: endMs }, 2);
  }

  /** Lets unanswered final reads wait once instead of repeating them. */
  async #patient(): Promise<void> {
    const { recovery_bound_ms: boundMs, operation_timeout_ms: timeoutMs, workload } = this.plan;
    if (workload.options[finalReadsOption] === false || timeoutMs >= boundMs || !this.hasTime()) return;
    await this.failsAnywhere({ ...this.plan, operation_timeout_ms: boundMs }, 4);
  }

  async #shorterFaults(): Promise<void> {
    for (const [at] of this.plan.nemesis.faults.entries()) {
      while (this.hasTime()) {
        const faults = this.plan.nemesis.faults.map((fault, other) =>
          other === at ? { ...fault, for_ms: Math.floor(fault.for_ms / 2) } : fault,
        );
        if ((faults[at]?.for_ms ?? 0) < 20 || !(await this.fails(faultsIn.put(this.plan, faults)))) break;
      }
    }
  }
}
