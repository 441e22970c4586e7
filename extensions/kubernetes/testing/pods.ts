// Descriptions of pods as the API server gives them, for unit tests.
import type { V1ContainerStatus, V1ObjectMeta, V1Pod, V1PodSpec, V1PodStatus } from "@kubernetes/client-node";

export interface PodParts {
  readonly metadata?: Partial<V1ObjectMeta>;
  readonly spec?: Partial<V1PodSpec>;
  readonly status?: Partial<V1PodStatus>;
  /** The status of the only container. */
  readonly main?: Partial<V1ContainerStatus>;
}

/** By default, the pod has its name as its uid, and the label `app=db`. */
export function podNamed(name: string, { metadata, spec, status, main }: PodParts = {}): V1Pod {
  const container = { name: "main", image: "db:1", imageID: "", ready: false, restartCount: 0, ...main };
  return {
    metadata: { name, uid: name, labels: { app: "db" }, ...metadata },
    spec: { nodeName: "machine-1", restartPolicy: "Always", containers: [{ name: "main" }], ...spec },
    status: { phase: "Running", podIP: "10.0.0.1", containerStatuses: [container], ...status },
  };
}

export const running = (id: string, startedAt = new Date(0)) => ({
  containerID: `containerd://${id}`,
  state: { running: { startedAt } },
});

export const exited = (id: string, exitCode: number, reason = "Error") => ({
  state: { terminated: { containerID: `containerd://${id}`, exitCode, reason } },
});

export const terminating = { deletionTimestamp: new Date(0) };
