// Samples the nodes' statuses during a run, tracks the leaders and compares the replicas.
import { Agreement } from "../../checker/index.js";
import {
  BootInterrupted,
  ClusterError,
  sampleStatus,
  sparesOf,
  type Cluster,
  type StatusSample,
} from "../../cluster/index.js";
import type { TimeNs } from "../../history/index.js";
import { judgedStatuses, recordOfLeaderChange } from "../cluster-records.js";
import { ClusterView } from "../cluster-view.js";
import type { Recording } from "./recording.js";
import type { RunInput } from "../run.js";

const usualEveryMs = 100;
/** `ClusterView` ignores a status after a second. */
const longestEveryMs = 500;

export interface StatusWatchOptions {
  readonly input: Pick<RunInput, "plan" | "system" | "signal" | "observer">;
  readonly cluster: Cluster;
  /** The run's directory. */
  readonly directory: string;
  readonly recording: Recording;
  readonly now: () => TimeNs;
  /** Gets each sample taken during the recording. */
  readonly onSample?: (sample: StatusSample) => void;
  /** Called once, as soon as the samples show that replicas have diverged. */
  readonly onDivergence: () => void;
}

export class StatusWatch {
  readonly view = new ClusterView();
  /** The samples taken during the recording. */
  readonly samples: StatusSample[] = [];
  readonly #stop = new AbortController();
  /** Null after the first divergence. */
  #agreement: Agreement | null = new Agreement();
  #sampling: Promise<void> = Promise.resolve();

  constructor(private readonly options: StatusWatchOptions) {}

  /** Starts sampling. Resolves when every group is known and has a leader. */
  async start(): Promise<void> {
    const { cluster, directory, input, now, recording } = this.options;
    const { plan, system, signal, observer } = input;
    this.#sampling = sampleStatus({
      cluster,
      directory,
      everyMs: Math.min(longestEveryMs, system.timing.statusEveryMs ?? usualEveryMs),
      signal: this.#stop.signal,
      nowNs: now,
      onSample: (sample) => {
        this.view.update(sample.node, sample.status, performance.now());
        if (recording.isOn) this.#keep(sample);
      },
      onLeaderChange: (change) => {
        const record = recordOfLeaderChange(change);
        if (record !== null) recording.record(record);
      },
      onTrouble: (detail) => observer.note(detail),
    }).done;
    const expected = Math.max(1, Math.floor((plan.nodes - sparesOf(system)) / plan.replication));
    const deadline = performance.now() + system.timing.bootTimeoutMs;
    while (!this.#allGroupsLed(expected)) {
      if (signal.aborted) throw new BootInterrupted();
      if (performance.now() > deadline) return this.#reportLeaderless(expected);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  async end(): Promise<void> {
    this.#stop.abort();
    await this.#sampling.catch(() => undefined);
  }

  #keep(sample: StatusSample): void {
    this.samples.push(sample);
    this.options.onSample?.(sample);
    for (const status of judgedStatuses([sample])) this.#agreement?.addStatus(status);
    const violation = this.#agreement?.result().violations[0];
    if (violation === undefined) return;
    this.#agreement = null;
    this.options.input.observer.note(`a violation was seen: ${violation.sentence}`);
    this.options.onDivergence();
  }

  /** Reports groups without a leader; the load starts anyway. Throws if groups are unknown. */
  #reportLeaderless(expected: number): void {
    const { system, observer } = this.options.input;
    const { groups } = this.view;
    const limitMs = system.timing.bootTimeoutMs;
    if (groups.length < expected) {
      throw new ClusterError(
        `only ${groups.length} of ${expected} groups were known ${limitMs} ms after boot`,
        `see the nodes' logs in ${this.options.directory}/nodes`,
      );
    }
    for (const { group } of groups.filter((one) => this.view.leaderOf(one.group, performance.now()) === null))
      observer.note(`group ${group} had no leader ${limitMs} ms after boot; the load begins without one`);
  }

  #allGroupsLed(expected: number): boolean {
    const { view } = this;
    const isLed = (group: number): boolean =>
      view.leaderOf(group, performance.now()) !== null || !view.reportsLeaders(group);
    return view.groups.length >= expected && view.groups.every(({ group }) => isLed(group));
  }
}
