// Tests the memory fault on containers. The out-of-memory kill is expected and is distinguished
// from a plain kill. The memory limit is restored afterwards.
import { expect, test } from "vitest";
import { nodeName, partOf } from "../cluster/index.js";
import { bootTiny, containerOf } from "./testing/boot.js";
import { describeWithDocker } from "./testing/require-docker.js";

const n1 = nodeName("n1");

await describeWithDocker("memory of containers", () => {
  test("an out-of-memory kill is expected, and the node restarts with its original limit", async () => {
    const { cluster, events, runId } = await bootTiny({ nodeLimits: { memoryMb: 300 } });
    const ends = () => events.flatMap((event) => (event.type === "exited" ? [event] : []));
    await partOf(cluster, "resources").limitMemory(n1, "until-killed");
    await expect
      .poll(() => cluster.processes.observe(n1))
      .toMatchObject({ state: "exited", outOfMemory: true, exitSignal: "SIGKILL" });
    await expect.poll(() => ends().length).toBe(1);
    expect(ends()[0]).toMatchObject({ node: n1, expected: true });
    expect(ends()[0]?.logTail.join("\n")).toContain("out of memory");
    await cluster.healEverything();
    await expect.poll(() => cluster.processes.observe(n1)).toMatchObject({ state: "running", outOfMemory: false });
    expect((await containerOf(runId, "n1")).inspection.HostConfig.Memory).toBe(300 * 1024 * 1024);
    await cluster.processes.kill(n1);
    await expect.poll(() => cluster.processes.observe(n1)).toMatchObject({ state: "exited", outOfMemory: false });
  });
});
