// Tests that `minos logs` merges a run's node logs and faults, in full or for a time window. A
// clock fault must not change the position of a node's lines.
import { expect, test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { documentOf, minos, lenientPlan, temporaryFolder } from "./testing/minos.js";

interface Entry {
  readonly kind: "line" | "event";
  readonly time_ns: number;
  readonly node?: string;
  readonly clock?: string;
  readonly text?: string;
  readonly event?: { readonly type: string; readonly stage?: string; readonly kind?: string; readonly what?: string };
}

const nodes = ["--nodes", "3", "--replication", "3", "--time-limit", "6s", "--rate", "20"];

async function logsOf(cwd: string, args: readonly string[]): Promise<readonly Entry[]> {
  const ended = await minos(["logs", ...args, "--json"], { cwd });
  expect(ended.code, ended.err).toBe(0);
  const entries = documentOf(ended)["entries"] as readonly Entry[];
  expect(entries.map((entry) => entry.time_ns)).toEqual(
    entries.map((entry) => entry.time_ns).toSorted((one, other) => one - other),
  );
  return entries;
}

/**
 * Killed nodes write their first lines again when they come back: never between their kill and the
 * request to start them.
 */
function expectRecoveryAfterKill(entries: readonly Entry[]): void {
  const kills = entries.filter(({ event }) => event?.kind === "kill");
  const recovered = entries.filter(({ text }) => text?.includes('"recovered"') === true);
  expect(recovered.filter(({ time_ns: time }) => time < 0).length).toBe(3);
  const again = recovered.filter(({ time_ns: time }) => time > 0);
  expect(again).toHaveLength(1);
  for (const { time_ns: time } of again) {
    const before = kills.filter((kill) => kill.time_ns < time).map(({ event }) => event?.stage);
    expect(["heal-requested", "confirmed-off"]).toContain(before.at(-1));
  }
}

test("local: a restarted node's lines come after the request to start it", async () => {
  const cwd = temporaryFolder();
  const faults = [{ kind: "kill", target: { by: "name", nodes: ["n2"] }, at_ms: 1_000, for_ms: 1_500 }];
  await minos(["run", "--on", "local", ...nodes, ...lenientPlan({ faults })], { cwd });
  const all = await logsOf(cwd, []);
  expect(new Set(all.flatMap(({ node }) => node ?? []))).toEqual(new Set(["n1", "n2", "n3"]));
  expectRecoveryAfterKill(all);
  const window = await logsOf(cwd, ["--around", "2", "--window", "1s"]);
  expect(window).toEqual(all.filter(({ time_ns: time }) => time >= 1e9 && time <= 3e9));
  expect(JSON.stringify(await logsOf(cwd, ["--node", "n1", "--grep", "recovered"]))).toContain("recovered");
  const wrong = await minos(["logs", "--around", "violation"], { cwd });
  expect(wrong).toMatchObject({ code: 254, out: "" });
  expect(wrong.err).toContain("no violation");
});

test("a simulated run is refused with an alternative", async () => {
  const cwd = temporaryFolder();
  await minos(["run", "--on", "simulation", "--time-limit", "2s", "--nemesis", "none"], { cwd });
  const ended = await minos(["logs"], { cwd });
  expect(ended.code).toBe(254);
  expect(ended.err).toContain("minos trace");
});

await describeWithDocker("docker", () => {
  test("docker: boot lines come before the load starts, and lines caused by the load come after", async () => {
    const cwd = temporaryFolder();
    await minos(["run", "--on", "docker", ...nodes, "--nemesis", "none"], { cwd });
    const entries = await logsOf(cwd, []);
    const boot = entries.filter(({ text }) => text?.includes('"recovered"') === true);
    expect(boot.length).toBe(3);
    expect(new Set(boot.map(({ node }) => node))).toEqual(new Set(["n1", "n2", "n3"]));
    for (const { time_ns: time } of boot) expect(time).toBeLessThan(0);
    expect((await logsOf(cwd, ["--around", "0", "--window", "3s"])).length).toBeLessThan(entries.length);
  });
});
