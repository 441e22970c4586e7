// Reads what Minos needs from the API server's description of a pod, in which every field is optional.
import type { V1Container, V1ContainerStatus, V1Pod } from "@kubernetes/client-node";
import { signalOfExitCode, type ExitStatus } from "../../../cluster/index.js";
import type { Labels } from "../manifests/types.js";

/** Minos gives a pod at most the default grace period of Kubernetes. Some ask for half an hour, and use it. */
const maxGraceS = 30;

export const nameOf = (pod: V1Pod): string => pod.metadata?.name ?? "";
export const uidOf = (pod: V1Pod): string => pod.metadata?.uid ?? "";
export const machineOf = (pod: V1Pod): string => pod.spec?.nodeName ?? "";
export const pathOf = (pod: V1Pod): string => `/api/v1/namespaces/${pod.metadata?.namespace}/pods/${nameOf(pod)}`;
export const isTerminating = (pod: V1Pod): boolean => pod.metadata?.deletionTimestamp !== undefined;
export const graceSOf = (pod: V1Pod): number =>
  Math.min(maxGraceS, pod.spec?.terminationGracePeriodSeconds ?? maxGraceS);

/** The name of the Job that has made the pod, if one has. */
export const jobOf = (pod: V1Pod): string | undefined =>
  pod.metadata?.ownerReferences?.find(({ kind }) => kind === "Job")?.name;

/** Whether none of the pod's containers will ever run again. */
export const hasEnded = (pod: V1Pod): boolean => pod.status?.phase === "Succeeded" || pod.status?.phase === "Failed";

export const isReady = (pod: V1Pod): boolean =>
  !isTerminating(pod) &&
  (pod.status?.conditions ?? []).some(({ type, status }) => type === "Ready" && status === "True");

export const hasLabels = (pod: V1Pod, labels: Labels): boolean =>
  Object.entries(labels).every(([key, value]) => pod.metadata?.labels?.[key] === value);

/** The container that `kubectl logs` and `kubectl exec` take by default. A fault of processes hits this one. */
export function mainContainerOf(pod: V1Pod): V1Container | undefined {
  const named = pod.metadata?.annotations?.["kubectl.kubernetes.io/default-container"];
  return pod.spec?.containers.find(({ name }) => name === named) ?? pod.spec?.containers[0];
}

export const statusesOf = (pod: V1Pod): readonly V1ContainerStatus[] => [
  ...(pod.status?.initContainerStatuses ?? []),
  ...(pod.status?.containerStatuses ?? []),
];

export const mainStatusOf = (pod: V1Pod): V1ContainerStatus | undefined =>
  statusesOf(pod).find(({ name }) => name === mainContainerOf(pod)?.name);

/** A container's id without the name of its runtime, such as `containerd://`. */
export const bareId = (id: string | undefined): string | undefined => id?.replace(/^.*:\/\//, "");

/** The id of the container if it runs now. */
export const runningIdOf = (status: V1ContainerStatus | undefined): string | undefined =>
  status?.state?.running === undefined ? undefined : bareId(status.containerID);

/** The ends of the container that the status still tells, oldest first. */
export const endsOf = (status: V1ContainerStatus | undefined) =>
  [status?.lastState?.terminated, status?.state?.terminated].flatMap((end) => {
    const id = bareId(end?.containerID);
    // A kubelet makes up the code 137 for a container that it cannot find.
    if (end === undefined || id === undefined || end.reason === "ContainerStatusUnknown") return [];

    const { exitCode, reason, message, startedAt, finishedAt } = end;
    return [{ id, exitCode, reason, message, startedAt, finishedAt }];
  });

export type ContainerEnd = ReturnType<typeof endsOf>[number];

export function exitStatusOf({ exitCode }: ContainerEnd): ExitStatus {
  const signal = signalOfExitCode(exitCode);
  return { code: signal === null ? exitCode : null, signal };
}

/** The ids of all instances of the container that the status tells, oldest first. */
export const idsOf = (status: V1ContainerStatus | undefined): readonly string[] =>
  [...endsOf(status).map(({ id }) => id), runningIdOf(status)].filter((id) => id !== undefined);

export const latestIdOf = (status: V1ContainerStatus | undefined): string | undefined => idsOf(status).at(-1);

export const containerWith = (pod: V1Pod, id: string | undefined): V1ContainerStatus | undefined =>
  statusesOf(pod).find((status) => id !== undefined && idsOf(status).includes(id));

/** Whether a container runs to its end before the others start. An init container that always restarts is a sidecar. */
export const isInitStep = (pod: V1Pod, container: string): boolean =>
  (pod.spec?.initContainers ?? []).some(({ name, restartPolicy }) => name === container && restartPolicy !== "Always");
