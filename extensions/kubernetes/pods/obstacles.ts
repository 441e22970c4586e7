// Says what keeps a pod from running. Kubernetes retries everything for ever, so without this a misspelt image would
// show only as a boot that times out after minutes.
import type { V1Pod } from "@kubernetes/client-node";
import { endsOf, jobOf, nameOf, statusesOf } from "./pod-facts.js";

export interface Obstacle {
  readonly cause: "image" | "placement" | "configuration" | "crash";
  readonly message: string;
  readonly hint: string;
  /** For this long, the obstacle may be part of an ordinary start, as while a volume or a Secret is being made. */
  readonly patienceMs: number;
  /** The container whose log may say more. */
  readonly container?: string;
}

const imageReasons = ["ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"];
const configurationReasons = ["CreateContainerConfigError", "CreateContainerError", "RunContainerError"];
/** Many programs exit until those that they need are up. The kubelet spreads this many restarts over about 40 s. */
const maxRestarts = 3;

export function obstacleOf(pod: V1Pod): Obstacle | null {
  if (pod.status?.phase === "Succeeded") return null;

  const name = nameOf(pod);
  const unscheduled = pod.status?.conditions?.find(({ reason }) => reason === "Unschedulable");
  // A pod has a reason of its own only if the kubelet has rejected or evicted it.
  const rejected = pod.status?.phase === "Failed" && pod.status.reason !== undefined ? pod.status : undefined;
  const refusal = unscheduled ?? rejected;
  if (refusal !== undefined)
    return {
      cause: "placement",
      message: `the pod ${name} cannot be placed: ${refusal.message}`,
      hint: "check its requests, affinities and volumes, or give the cluster more machines",
      patienceMs: 30_000,
    };

  for (const status of statusesOf(pod)) {
    const { reason = "", message = reason } = status.state?.waiting ?? {};
    if (imageReasons.includes(reason))
      return {
        cause: "image",
        message: `the image ${status.image} of the pod ${name} cannot be pulled: ${message}`,
        hint: "check its name; a local image must be given to the cluster, for example with `kind load docker-image`",
        patienceMs: 15_000,
      };

    const lastEnd = endsOf(status).at(-1);
    if (configurationReasons.includes(reason) || lastEnd?.reason === "StartError")
      return {
        cause: "configuration",
        message: `the container ${status.name} of the pod ${name} cannot start: ${lastEnd?.message ?? message}`,
        hint: "check its command, and the Secrets and ConfigMaps that it names",
        patienceMs: 30_000,
      };

    if (status.restartCount >= maxRestarts && status.state?.running === undefined && !status.ready)
      return {
        cause: "crash",
        message: `${name} ended while it booted (code ${lastEnd?.exitCode}), also after ${status.restartCount} restarts`,
        hint: `see the log of its container ${status.name}`,
        patienceMs: 0,
        container: status.name,
      };
  }
  return null;
}

export interface FailedJob {
  readonly message: string;
  /** The pod of the latest try that has failed, and the container whose log may say why. */
  readonly pod: V1Pod;
  readonly container: string;
}

/**
 * Returns a Job that has failed and has not yet succeeded, or null if there is none. `pods` are in the order of their latest changes.
 *
 * An operator may make a node's pod only after a Job has prepared its volume, so such a Job often explains a boot that does not end.
 * It is no obstacle, because Kubernetes tries it again in a new pod, and the system may also get ready without it.
 */
export function failedJobAmong(pods: readonly V1Pod[]): FailedJob | null {
  const succeededJobs = new Set(pods.filter(({ status }) => status?.phase === "Succeeded").map(jobOf));

  for (const pod of pods.toReversed()) {
    const job = jobOf(pod);
    if (job === undefined || succeededJobs.has(job) || pod.status?.phase !== "Failed") continue;

    // The kubelet kills a pod's sidecars once its work has failed, so their exit codes say nothing about the cause.
    // Sidecars are listed before the containers that they serve, and a search from the end meets them last.
    for (const status of statusesOf(pod).toReversed()) {
      const exitCode = endsOf(status).at(-1)?.exitCode ?? 0;
      if (exitCode !== 0)
        return { message: `the Job ${job} has failed (code ${exitCode})`, pod, container: status.name };
    }
  }
  return null;
}
