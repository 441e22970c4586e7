// Installs the manifests of a run, and waits until their pods are ready. Whatever goes wrong here is an error of the
// manifests or of the cluster, and says nothing about the system's promises.
import { text } from "node:stream/consumers";
import { setTimeout as elapse } from "node:timers/promises";
import type { V1Pod } from "@kubernetes/client-node";
import { ClusterError, EndedAtBoot, SystemFailed } from "../../cluster/index.js";
import type { Installation } from "./manifests/types.js";
import { isLasting } from "./pods/identities.js";
import { lineOfEvent } from "./pods/logs.js";
import { failedJobAmong, obstacleOf, type Obstacle } from "./pods/obstacles.js";
import { isReady, nameOf, pathOf, uidOf } from "./pods/pod-facts.js";
import type { RunningPods } from "./running-pods.js";

const pollMs = 100;
const progressEveryMs = 15_000;
const quotedLines = 10;

/** Knows for how long each pod has had its obstacle. */
export class ObstacleWatch {
  #sinceMs = new Map<string, number>();

  /** Returns a pod whose obstacle has lasted too long to be part of an ordinary start. Default: all causes count. */
  findStuck(
    pods: readonly V1Pod[],
    nowMs: number,
    causes?: readonly Obstacle["cause"][],
  ): { readonly pod: V1Pod; readonly obstacle: Obstacle } | undefined {
    const hindered = pods.flatMap((pod) => {
      const obstacle = obstacleOf(pod);
      const key = `${uidOf(pod)} ${obstacle?.cause}`;
      return obstacle === null || causes?.includes(obstacle.cause) === false
        ? []
        : [{ pod, obstacle, key, sinceMs: this.#sinceMs.get(key) ?? nowMs }];
    });

    this.#sinceMs = new Map(hindered.map(({ key, sinceMs }) => [key, sinceMs]));
    return hindered.find(({ obstacle, sinceMs }) => nowMs - sinceMs >= obstacle.patienceMs);
  }
}

export interface BootOptions {
  readonly running: RunningPods;
  readonly installation: Installation;
  readonly limitMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (line: string) => void;
}

export class Boot {
  readonly #beganMs = performance.now();
  readonly #obstacles = new ObstacleWatch();
  #lastProgressMs = this.#beganMs;

  constructor(private readonly options: BootOptions) {}

  async install(): Promise<void> {
    const { running, installation, signal, onProgress } = this.options;
    await running.namespace.waitUntilItTakesPods((reason) => this.#goOnWaiting(reason));
    await running.firewall?.start(signal);

    await running.namespace.install(installation.objectsIn(running.namespace.name), {
      allowed: installation.allowed,
      beforeRetry: (reason) => this.#goOnWaiting(reason),
      onNote: onProgress,
    });
  }

  async waitUntilReady(): Promise<void> {
    const { running, onProgress } = this.options;
    for (let reason = this.#whyNotReady(); reason !== null; reason = this.#whyNotReady()) {
      await this.#goOnWaiting(reason);
      await elapse(pollMs);
    }

    const unforeseen = running.pods().filter((pod) => isLasting(pod) && running.identities.memberOf(pod) === undefined);
    if (unforeseen.length > 0)
      onProgress(`these pods get no faults: ${unforeseen.map(nameOf).join(", ")}; x-minos.pods can make them nodes`);
  }

  #whyNotReady(): string | null {
    const { running, installation } = this.options;
    const { owners, servers, leader, clientSecrets } = installation;
    const members = owners.flatMap((owner) => owner.members);

    const unready = members.filter((member) => !isReady(running.podOf(member) ?? {}));
    const stateOf = (member: (typeof members)[number]) =>
      running.podOf(member) === null ? `${member} has no pod` : `${member} is not ready`;
    if (unready.length > 0) return unready.map(stateOf).join(", ");

    const service = servers.find((name) => !members.includes(name) && running.serviceNamed(name) === undefined);
    if (service !== undefined) return `there is no Service ${service}`;
    if (leader !== null && running.leader === null) return "no pod has the label of x-minos.leader";

    const wanted = Object.values(clientSecrets);
    const missing = wanted.find(({ secret, key }) => running.secretNamed(secret)?.data?.[key] === undefined);
    return missing === undefined ? null : `there is no Secret ${missing.secret} with the key ${missing.key}`;
  }

  /** Tells the user now and then what the boot waits for. Throws if further waiting is of no use. */
  async #goOnWaiting(reason: string): Promise<void> {
    const { running, limitMs, signal, onProgress } = this.options;
    const nowMs = performance.now();
    signal.throwIfAborted();

    const stuck = this.#obstacles.findStuck(running.pods(), nowMs);
    if (stuck !== undefined) throw await this.#errorOf(stuck.pod, stuck.obstacle);

    if (nowMs - this.#beganMs >= limitMs) throw await this.#timeoutError(reason);

    if (nowMs - this.#lastProgressMs < progressEveryMs) return;
    this.#lastProgressMs = nowMs;
    const refusal = running
      .warnings()
      .findLast((event) => ["FailedCreate", "FailedMount"].includes(event.reason ?? ""));
    const detail = refusal === undefined ? "" : ` (${refusal.message})`;
    const job = failedJobAmong(running.pods());
    onProgress(`waiting for Kubernetes: ${reason}${detail}${job === null ? "" : `, and ${job.message}`}`);
  }

  async #timeoutError(reason: string): Promise<ClusterError> {
    const { running, limitMs } = this.options;
    const message = `the pods were not ready within ${limitMs / 1000} s: ${reason}`;
    const hint =
      "the run's folder has the logs and the events; if the system only needs longer, raise x-minos.boot_timeout, and if an operator names its pods otherwise, set x-minos.pods";
    const warnings = running.warnings().slice(-quotedLines).map(lineOfEvent);

    const job = failedJobAmong(running.pods());
    if (job === null) return new SystemFailed(message, hint, warnings);

    const log = await this.#endOfLog(job.pod, job.container);
    return new SystemFailed(`${message}, and ${job.message}`, hint, [...warnings, ...log]);
  }

  async #errorOf(pod: V1Pod, { cause, message, hint, container }: Obstacle): Promise<ClusterError> {
    if (container === undefined) return new ClusterError(message, hint);

    const ErrorClass = cause === "crash" ? EndedAtBoot : SystemFailed;
    return new ErrorClass(message, hint, await this.#endOfLog(pod, container));
  }

  async #endOfLog(pod: V1Pod, container: string): Promise<string[]> {
    const path = `${pathOf(pod)}/log?container=${container}&tailLines=${quotedLines}`;
    const log = await this.options.running.namespace.api.stream(path, AbortSignal.timeout(5_000)).then(text, () => "");
    return log.trimEnd().split("\n");
  }
}
