// The list of all collectors, and the class that calls their hooks. collector.ts explains what a collector is.
import type { Checker } from "../../../checker/index.js";
import type { StatusSample } from "../../../cluster/index.js";
import type { Collector, CollectorContext, CreateCollector, EndOfLoad, Findings } from "./collector.js";
import { collectDecidedLogs } from "./decided-logs.js";
import { collectDetours } from "./detours.js";
import { collectFlushes } from "./flushes.js";
import { collectPowerCuts } from "./power-cuts.js";
import { collectReplicaDigests } from "./replica-digests.js";
import { collectRequests } from "../../../extensions/applications/requests/collector.js";
import { collectServiceCalls } from "../../../extensions/applications/outside-service/service-calls.js";
import { collectRuleJudgement } from "../../../extensions/applications/rule/rule-judgement.js";
import { collectSnapshotCounts } from "./snapshot-counts.js";
import { collectUsedLinks } from "./used-links.js";

/** Each hook is called in this order, and for one collector at a time. So this is also the order of their events. */
const allCollectors: readonly CreateCollector[] = [
  collectSnapshotCounts,
  collectPowerCuts,
  collectFlushes,
  collectUsedLinks,
  collectDetours,
  collectServiceCalls,
  collectRequests,
  collectDecidedLogs,
  collectReplicaDigests,
  collectRuleJudgement,
];

/** The findings of all collectors of a run. */
export interface Collected extends Omit<Findings, "checker"> {
  readonly checkers: readonly Checker[];
}

/** The collectors of one run. */
export class Collectors {
  readonly #collectors: readonly Collector[];
  #collected: Collected = { checkers: [] };

  constructor(context: CollectorContext) {
    this.#collectors = allCollectors.map((create) => create(context)).filter((collector) => collector !== null);
  }

  afterBoot(): void {
    for (const collector of this.#collectors) collector.afterBoot?.();
  }

  beforeLoad(): void {
    for (const collector of this.#collectors) collector.beforeLoad?.();
  }

  onStatus(sample: StatusSample): void {
    for (const collector of this.#collectors) collector.onStatus?.(sample);
  }

  async afterFinalReads(end: EndOfLoad): Promise<void> {
    for (const collector of this.#collectors) this.#add(await collector.afterFinalReads?.(end));
  }

  /** Call this after the teardown. Returns all findings of the run. */
  async finish(): Promise<Collected> {
    for (const collector of this.#collectors) this.#add(await collector.afterTeardown?.());
    return this.#collected;
  }

  #add(findings: Findings | void): void {
    if (findings === undefined) return;

    const { checker, ...fields } = findings;
    const { checkers } = this.#collected;
    this.#collected = { ...this.#collected, ...fields, checkers: checker ? [...checkers, checker] : checkers };
  }
}
