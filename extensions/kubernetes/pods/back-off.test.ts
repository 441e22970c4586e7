// Which restarts are hurried, and that no node is blamed if the kubelet does not follow.
import { expect, test } from "vitest";
import type { ClusterEvent } from "../../../cluster/index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { exited, podNamed, running, type PodParts } from "../testing/pods.js";
import { BackOffs } from "./back-off.js";
import { mainStatusOf } from "./pod-facts.js";

async function skip(before: PodParts, after: PodParts = { main: running("second") }) {
  const removed: string[] = [];
  const events: ClusterEvent[] = [];
  const agent = { ask: async (_query: string, id: string) => removed.push(id) };
  const backOffs = new BackOffs({
    api: { call: async () => ({}) as never },
    agents: { on: async () => agent as never },
    latestOf: () => podNamed("db", after),
    emit: (event) => events.push(event),
  });

  const pod = podNamed("db", before);
  await inVirtualTime(backOffs.skip(pod, mainStatusOf(pod)));
  return { removed, events };
}

const asInitStep = { initContainers: [{ name: "main" }] };

test.each<[string, PodParts, string[]]>([
  ["an exited container is removed", { main: exited("first", 0) }, ["first"]],
  ["a failed init container is removed", { spec: asInitStep, main: exited("first", 1) }, ["first"]],
  ["a completed init container stays, or it would run again", { spec: asInitStep, main: exited("first", 0) }, []],
  ["the container of a job stays", { spec: { restartPolicy: "Never" }, main: exited("first", 1) }, []],
])("%s", async (_, parts, removed) => {
  expect(await skip(parts)).toEqual({ removed, events: [] });
});

test("a restart that does not come excuses a late recovery", async () => {
  const { events } = await skip({ main: exited("first", 1) }, { main: exited("first", 1) });

  expect(events).toMatchObject([{ type: "notice", cause: "state-not-reset" }]);
});
