// Tells whether a kubelet has stopped the main container of a pod because a liveness or startup probe has failed.
//
// A pod's status does not say so. Events do, but they name no instance of the container, and may come late. A kubelet
// also drops them when a pod has had many, as it has after some faults.
import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import { endsOf, mainContainerOf, mainStatusOf, uidOf, type ContainerEnd } from "./pod-facts.js";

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
