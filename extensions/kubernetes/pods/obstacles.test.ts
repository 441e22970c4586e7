// Which states of a pod keep it from running, and how long Minos waits for them to pass.
import { expect, test } from "vitest";
import { ObstacleWatch } from "../boot.js";
import { exited, podNamed, running, type PodParts } from "../testing/pods.js";
import { obstacleOf } from "./obstacles.js";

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
