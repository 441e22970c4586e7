// Tells whether a kubelet has stopped the main container of a pod because a liveness or startup probe has failed.
//
// A pod's status does not say so. Events do, but they name no instance of the container, and may come late. A kubelet
// also drops them when a pod has had many, as it has after some faults. So Minos also reads the kubelet's counters of
// failed probes, at the start and at the end of a container.
import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import type { Api } from "../api.js";
import { endsOf, machineOf, mainContainerOf, mainStatusOf, uidOf, type ContainerEnd } from "./pod-facts.js";

/** The codes with which a container ends when the kubelet stops it: in order, by SIGKILL, or by SIGTERM. */
const codesOfStops = [0, 137, 143];
/** A stop may end this long after its cause: the default three rounds of a probe, and the default grace period. */
export const stopWithinMs = 60_000;

const msOf = (time: Date | string | undefined): number => new Date(time ?? NaN).getTime();

/** How long a new container may stand still before a probe can have it stopped. Infinity if it has no such probe. */
export function patienceMsOf(pod: V1Pod): number {
  const { startupProbe, livenessProbe } = mainContainerOf(pod) ?? {};
  const probe = startupProbe ?? livenessProbe;
  if (probe === undefined) return Infinity;

  const { initialDelaySeconds = 0, failureThreshold = 3, periodSeconds = 10 } = probe;
  return (initialDelaySeconds + (failureThreshold - 1) * periodSeconds) * 1000;
}

export const hasKillingProbe = (pod: V1Pod): boolean => patienceMsOf(pod) !== Infinity;

/** Whether an end has the status of a stop after a failed probe. That alone proves no such stop. */
export const looksLikeStop = (pod: V1Pod, { exitCode, reason }: ContainerEnd): boolean =>
  hasKillingProbe(pod) && codesOfStops.includes(exitCode) && reason !== "OOMKilled";

/** How often each probe that kills has failed in the main container of a pod, in all of its lives. */
export interface ProbeFailures {
  readonly liveness: number;
  readonly startup: number;
}

const countersWithinMs = 5_000;

/** Asks the pod's kubelet. Resolves with null if that does not answer, or if the user lacks the right `nodes/proxy`. */
export async function readProbeFailures(api: Pick<Api, "readText">, pod: V1Pod): Promise<ProbeFailures | null> {
  const path = `/api/v1/nodes/${machineOf(pod)}/proxy/metrics/probes`;
  const metrics = await api.readText(path, countersWithinMs).catch(() => null);
  if (metrics === null) return null;

  const counters = metrics.split("\n").filter((line) => line.startsWith("prober_probe_total{"));
  const countOf = (type: string): number => {
    const labels = { pod_uid: uidOf(pod), container: mainContainerOf(pod)?.name, probe_type: type, result: "failed" };
    const wanted = Object.entries(labels).map(([name, value]) => `${name}="${value}"`);
    // A probe that has never failed has no such counter.
    const counter = counters.find((line) => wanted.every((label) => line.includes(label)));
    return Number(counter?.split("} ")[1] ?? 0);
  };
  return { liveness: countOf("Liveness"), startup: countOf("Startup") };
}

/**
 * Says whether the probes of one life have failed often enough for a stop, never, or in between. A startup probe counts
 * only if the container was never ready.
 */
export function failuresBetween(
  pod: V1Pod,
  before: ProbeFailures,
  after: ProbeFailures,
  wasReady: boolean,
): "enough" | "some" | "none" {
  const { livenessProbe, startupProbe } = mainContainerOf(pod) ?? {};
  const probes = [
    { failures: after.liveness - before.liveness, threshold: livenessProbe?.failureThreshold ?? 3 },
    { failures: wasReady ? 0 : after.startup - before.startup, threshold: startupProbe?.failureThreshold ?? 3 },
  ];
  if (probes.some(({ failures, threshold }) => failures >= threshold)) return "enough";
  return probes.every(({ failures }) => failures === 0) ? "none" : "some";
}

export class ProbeEvents {
  readonly #events: CoreV1Event[] = [];

  add(event: CoreV1Event): void {
    if (event.reason === "Killing" || event.reason === "Unhealthy") this.#events.push(event);
  }

  /** Whether the kubelet has said that it stops this container. */
  announcesStop(pod: V1Pod, id: string): boolean {
    return this.#about(pod, id).some(({ reason }) => reason === "Killing");
  }

  /** Whether a probe that kills has failed shortly before this end. A startup probe counts only until it has passed. */
  showsFailedProbe(pod: V1Pod, end: ContainerEnd, wasReady: boolean): boolean {
    const failure = wasReady ? /^Liveness probe/ : /^(?:Liveness|Startup) probe/;
    return this.#about(pod, end.id).some(
      ({ message = "", lastTimestamp }) =>
        failure.test(message) && msOf(end.finishedAt) - msOf(lastTimestamp) < stopWithinMs,
    );
  }

  /** The events in the life of one container. All times are whole seconds on the kubelet's clock. */
  #about(pod: V1Pod, id: string): readonly CoreV1Event[] {
    const status = mainStatusOf(pod);
    const end = endsOf(status).find((known) => known.id === id);
    const startedMs = msOf((end ?? status?.state?.running)?.startedAt);
    const endedMs = end === undefined ? Infinity : msOf(end.finishedAt);

    return this.#events.filter(({ involvedObject: { uid, fieldPath }, lastTimestamp }) => {
      const isOfContainer = uid === uidOf(pod) && fieldPath === `spec.containers{${status?.name}}`;
      return isOfContainer && msOf(lastTimestamp) > startedMs && msOf(lastTimestamp) <= endedMs;
    });
  }
}
