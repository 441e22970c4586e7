// Which states of a pod keep it from running, and how long Minos waits for them to pass.
import { expect, test } from "vitest";
import { ObstacleWatch } from "../boot.js";
import { exited, podNamed, running, type PodParts } from "../testing/pods.js";
import { failedJobAmong, obstacleOf } from "./obstacles.js";

const waiting = (reason: string): PodParts => ({ main: { state: { waiting: { reason, message: "not found" } } } });
const unschedulable = { type: "PodScheduled", status: "False", reason: "Unschedulable", message: "Insufficient cpu" };

test.each<[string, PodParts]>([
  ["the image db:1 of the pod db cannot be pulled: not found", waiting("ErrImagePull")],
  ["the container main of the pod db cannot start: not found", waiting("CreateContainerConfigError")],
  ["the pod db cannot be placed: Insufficient cpu", { status: { conditions: [unschedulable] } }],
  [
    "the pod db cannot be placed: it is full",
    { status: { phase: "Failed", reason: "OutOfpods", message: "it is full" } },
  ],
  ["db ended while it booted (code 7), also after 3 restarts", { main: { ...exited("a", 7), restartCount: 3 } }],
])("an obstacle says that %s", (message, parts) => {
  expect(obstacleOf(podNamed("db", parts))?.message).toBe(message);
});

test.each<[string, PodParts]>([
  ["is being created", waiting("ContainerCreating")],
  ["has exited only twice", { main: { ...exited("a", 1), restartCount: 1 } }],
  ["runs after many restarts", { main: { ...running("a"), restartCount: 9 } }],
  [
    "has done its job at the fourth try",
    { main: { ...exited("a", 0), restartCount: 3 }, status: { phase: "Succeeded" } },
  ],
])("a container that %s has no obstacle", (_, parts) => {
  expect(obstacleOf(podNamed("db", parts))).toBeNull();
});

test("a pod is stuck when one cause has lasted, although the kubelet's reason changes", () => {
  const watch = new ObstacleWatch();

  expect(watch.findStuck([podNamed("db", waiting("ErrImagePull"))], 0)).toBeUndefined();
  expect(watch.findStuck([podNamed("db", waiting("ImagePullBackOff"))], 15_000)?.obstacle.cause).toBe("image");
});

test("an obstacle that has gone and returned gets its full time again", () => {
  const watch = new ObstacleWatch();
  const hindered = podNamed("db", waiting("ErrImagePull"));

  watch.findStuck([hindered], 0);
  watch.findStuck([podNamed("db")], 10_000);

  expect(watch.findStuck([hindered], 20_000)).toBeUndefined();
});

function tryOfJob(podName: string, job: string, exitCode: number, more: PodParts["status"] = {}) {
  const ownerReferences = [{ apiVersion: "batch/v1", kind: "Job", name: job, uid: job }];
  const status = Object.assign({ phase: exitCode === 0 ? "Succeeded" : "Failed" }, more);
  return podNamed(podName, { metadata: { ownerReferences }, status, main: exited(podName, exitCode) });
}

test("a Job that keeps failing is named with its latest try, although another Job has succeeded", () => {
  const latest = tryOfJob("init-b", "init", 127);

  const failed = failedJobAmong([tryOfJob("init-a", "init", 1), latest, tryOfJob("keys-a", "keys", 0)]);

  expect(failed).toEqual({ message: "the Job init has failed (code 127)", pod: latest, container: "main" });
});

test("a sidecar that the kubelet has killed is not blamed for the failure of its Job", () => {
  const sidecar = { name: "proxy", image: "", imageID: "", ready: false, restartCount: 0, ...exited("b", 137) };

  const failed = failedJobAmong([tryOfJob("init-a", "init", 1, { initContainerStatuses: [sidecar] })]);

  expect(failed).toMatchObject({ message: "the Job init has failed (code 1)", container: "main" });
});

test("a Job that has succeeded at its second try is not blamed for its first", () => {
  expect(failedJobAmong([tryOfJob("init-a", "init", 1), tryOfJob("init-b", "init", 0)])).toBeNull();
});
