import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { nodeName, nodeNames, partOf } from "../../cluster/index.js";
import { fieldOf } from "../../history/index.js";
import { temporaryFolder } from "../../test/testing/minos.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { ComposeCluster } from "./cluster.js";
import { readProject } from "./file/project.js";
import { describeWithCompose, writeProject } from "./testing/tiny-project.js";

/** Like nginx and memcached, the server changes its user without executing a program. Linux then hides its memory. */
const changeUser = `
require("node:fs").chownSync("/data", 999, 999);
process.setuid(999);
process.argv.splice(1, 1);
import(process.argv[1]);`;
const n1 = nodeName("n1");
const rightToTrace = 1n << 19n;

await describeWithCompose("clocks in services", () => {
  test("a server that changes its user by itself gets a slow clock, and only the interceptor may trace", async () => {
    const system = tinySystem();
    const directory = temporaryFolder();
    const services = { n1: { entrypoint: ["node", "-e", changeUser] } };
    const project = await readProject(await writeProject(directory, system, nodeNames(2), { services }));
    const options = { system, nodes: nodeNames(2), replication: 2, runId: `clocks-${process.pid}`, directory, project };
    const cluster = new ComposeCluster({ ...options, prepare: ["clock", "clock-rate"] });
    onTestFinished(async () => expect((await cluster.teardown()).leftBehind).toEqual([]));
    await cluster.boot(AbortSignal.timeout(60_000));
    const behindMs = async (): Promise<number> => {
      const { extra } = await cluster.status(n1, AbortSignal.timeout(5_000));
      return Number(process.hrtime.bigint()) / 1e6 - Number(fieldOf(fieldOf(extra, "clock"), "monotonicMs"));
    };
    await partOf(cluster, "clocks").set(n1, { how: "rate", rate: 0.1 });
    await expect.poll(behindMs, { timeout: 20_000 }).toBeGreaterThan(1_000);
    const statuses = ((await cluster.processes.pids?.(n1, "search")) ?? []).map((pid) =>
      readFileSync(`/proc/${pid}/status`, "utf8"),
    );
    const rightOf = (status: string) => BigInt(`0x${/CapBnd:\s*(\w+)/.exec(status)?.[1]}`) & rightToTrace;
    expect(statuses.filter((status) => /^Name:\s*node/.test(status)).map(rightOf)).toEqual([0n]);
  });
});
