// What a machine makes of the report of `minos-boot`.
import { expect, test, vi } from "vitest";
import { nodeName } from "../../names.js";
import { Machine, type MachineHost } from "./machine.js";

/** Returns a machine that has had two power cuts, eight and two seconds ago. `report` gets the ids of their boots. */
async function machineAfterTwoCuts(report: (ids: readonly string[]) => string, host: Partial<MachineHost> = {}) {
  const ids: string[] = [];
  const machine = new Machine(nodeName("n1"), {
    async newBoot(id) {
      ids.push(id);
      return "0";
    },
    readReport: async () => report(ids),
    oldMemory: async () => [],
    ...host,
  });

  machine.reboot();
  await vi.advanceTimersByTimeAsync(6_000);
  machine.reboot();
  await vi.advanceTimersByTimeAsync(2_000);
  await machine.booted();
  return machine;
}

test.for([
  ["waits until five seconds after the last", 500, 5_000],
  ["does not wait if the last is long ago", 8_000, 8_000],
] as const)("a boot %s", async ([, cutAfterMs, distanceMs]) => {
  const timesMs: number[] = [];
  const machine = new Machine(nodeName("n1"), {
    async newBoot() {
      timesMs.push(performance.now());
      return "0";
    },
    readReport: async () => "",
    oldMemory: async () => [],
  });

  machine.reboot();
  await vi.advanceTimersByTimeAsync(cutAfterMs);
  machine.reboot();
  await vi.advanceTimersByTimeAsync(5_000);

  const [firstMs = 0, secondMs = 0] = timesMs;
  expect(secondMs - firstMs).toBeCloseTo(distanceMs, -1);
});

test("a machine whose boots were all applied has nothing to report", async () => {
  const machine = await machineAfterTwoCuts(() => "");

  expect(await machine.notReset()).toEqual([]);
});

test("an old boot id counts from the first cut after which the node has read it", async () => {
  const machine = await machineAfterTwoCuts(([, second]) => `${second} id-read 13\n${second} id-read 13\n`);

  expect(await machine.notReset()).toEqual([
    { node: "n1", state: "boot-id", access: "read", why: "mounting a new one failed with EACCES", cut_ms_ago: 2_000 },
  ]);
});

test("an old boot time is reported although nobody has seen the node read it", async () => {
  const machine = await machineAfterTwoCuts((ids) => ids.map((id) => `${id} time-kept 22\n`).join(""));

  expect(await machine.notReset()).toMatchObject([{ state: "boot-time", access: "unobservable", cut_ms_ago: 8_000 }]);
});

test("a report that cannot be read is not taken for a complete reset", async () => {
  const machine = await machineAfterTwoCuts(() => "", { readReport: () => Promise.reject(new Error("gone")) });

  expect(await machine.notReset()).toMatchObject([{ access: "unobservable", cut_ms_ago: 8_000 }]);
});

test("a node does not start if its new boot could not be prepared", async () => {
  const booting = machineAfterTwoCuts(() => "", { newBoot: () => Promise.reject(new Error("no helper")) });

  await expect(booting).rejects.toThrow("no helper");
});
