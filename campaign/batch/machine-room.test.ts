// How many clusters a hunt lets run side by side, on machines that the tests make up.
import { expect, test } from "vitest";
import { unknownFor } from "../testing/records.js";
import { MachineRoom, roomForRepeats } from "./machine-room.js";

const gibibyte = 2 ** 30;

/** A machine with 16 GiB of memory and of disk, on which each cluster has these costs. */
function machineWith({ busyShare = 0.01, lagMs = 0, memoryBytes = 0, diskBytes = 0, quotaShare = Infinity }) {
  const state = { atMs: 0, busyMs: 0, throttledMs: 0, clusters: 0 };
  const read = () => ({
    atMs: state.atMs,
    busyMs: state.busyMs,
    throttledMs: state.throttledMs,
    lagMs: state.clusters * lagMs,
    freeMemoryBytes: 16 * gibibyte - state.clusters * memoryBytes,
    freeDiskBytes: 16 * gibibyte - state.clusters * diskBytes,
  });
  const room = new MachineRoom(read, 2);

  /** Starts a cluster in each second of a minute in which the room allows one, and returns their number. */
  const fill = (): number => {
    for (let second = 0; second < 60; second += 1) {
      state.atMs += 1_000;
      state.busyMs += 1_000 * Math.min(1, quotaShare, state.clusters * busyShare);
      if (state.clusters * busyShare > quotaShare) state.throttledMs += 100;
      if (room.allows(state.clusters)) state.clusters += 1;
    }
    return state.clusters;
  };
  return { room, fill };
}

test.each([
  ["a tenth of the processors", { busyShare: 0.1 }, 9],
  ["all of the processors", { busyShare: 1 }, 1],
  ["2 GiB of memory", { memoryBytes: 2 * gibibyte }, 5],
  ["4 GiB of the disk", { diskBytes: 4 * gibibyte }, 2],
])("clusters that each take %s are added only while there is room", (_, costs, clusters) => {
  expect(machineWith(costs).fill()).toBe(clusters);
});

test("under a quota that carries three clusters, the idle processors of the machine let in only a few more", () => {
  expect(machineWith({ busyShare: 0.05, quotaShare: 0.16 }).fill()).toBeLessThanOrEqual(6);
});

test("no cluster starts while the runner lags, although processors are idle", () => {
  expect(machineWith({ lagMs: 4 }).fill()).toBeLessThanOrEqual(5);
});

test("after starved runs, fewer clusters run side by side", () => {
  const { room, fill } = machineWith({ busyShare: 0.1 });

  for (let run = 0; run < 5; run += 1) room.ended(unknownFor("starved"));

  expect(fill()).toBe(6);
});

test("no second cluster starts before the first has booted and shown its cost", () => {
  expect(machineWith({}).room.allows(1, 1)).toBe(false);
});

test("of a system that may not isolate its runs, only a plan with bursts is repeated side by side", async () => {
  expect(await roomForRepeats([{ load: "steady" }, {}], ".")).toBe(1);
  expect(await roomForRepeats([{ faults: [{ load: "bursts" }] }], ".")).toBeInstanceOf(MachineRoom);
});

test("runs on Docker are repeated side by side under a steady load too, unless their faults have fixed times", async () => {
  const plan = { system: "./system.mjs", on: "docker" };

  expect(await roomForRepeats([{ load: "steady" }], ".", plan)).toBeInstanceOf(MachineRoom);
  expect(await roomForRepeats([{ at_ms: 2_000 }], ".", plan)).toBe(1);
  expect(await roomForRepeats([{ load: "steady" }], ".", { ...plan, on: "local" })).toBe(1);
});
