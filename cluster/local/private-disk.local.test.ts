// Tests power cuts on real loop devices.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeNames, readText, type ClusterEvent, type DiskUser } from "../index.js";
import { loopFiles, showPowerCuts } from "../testing/power-cut-cases.js";
import { until } from "../testing/until.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { createLocalCluster } from "./cluster.js";
import { PrivateDisk, whyNoPowerCuts } from "./private-disk.js";
import { describeWithPowerCuts } from "./testing/require-power-cuts.js";

const [node = expect.fail("no node")] = nodeNames(1);
const stoppedNode: DiskUser = { end: () => undefined, observe: () => ({ state: "exited" }) };

async function newDisk() {
  const folder = mkdtempSync(join(tmpdir(), "minos-disk-"));
  const events: ClusterEvent[] = [];
  const disk = new PrivateDisk(folder, { node, emit: (event) => events.push(event) });
  onTestFinished(() => disk.close().then(() => rmSync(folder, { recursive: true })));
  await disk.create();
  mkdirSync(disk.dataDirectory);
  return { disk, folder, events };
}

describeWithPowerCuts("a disk that can lose power", () => {
  test("keeps synced writes and configuration, allows other disk faults, and leaves nothing", () =>
    showPowerCuts(createLocalCluster, tinySystem()));

  test.each([false, true])("keeps a write without fsync only in a control, even across a start: %s", async (flush) => {
    const { disk } = await newDisk();
    const path = join(disk.dataDirectory, "file");
    await disk.beforeStart();
    writeFileSync(path, "written");
    await disk.beforeStart();
    await disk.cutPower(stoppedNode, { hangMs: 0, flush });
    expect(readText(path) === "written").toBe(flush);
  });

  const big = "s".repeat(3 << 20);
  test.each([
    ["an append leaves zeros", "synced", "synced, lost", "synced\0\0\0\0\0\0", { offset: 6, bytes: 6 }],
    ["a write in place leaves the old bytes", `${big}old`, `${big}new`, `${big}old`, { offset: big.length, bytes: 3 }],
    ["a new file has only zeros", "", "new", "\0\0\0", { offset: 0, bytes: 3 }],
    ["synced bytes stay", "synced", "synced", "synced", undefined],
  ])("after a failed sync, %s, also when the next sync succeeds", async (_, synced, written, left, span) => {
    const { disk } = await newDisk();
    const path = join(disk.dataDirectory, "file");
    writeFileSync(path, synced, { flush: true });
    writeFileSync(path, written, { flag: "r+" });
    const { dev, ino } = statSync(path);
    expect(await disk.loseUnsynced(`${dev + 1} ${ino}`), "a file of another disk").toBeUndefined();
    expect(await disk.loseUnsynced(`${dev} ${ino}`)).toEqual(span);
    await disk.flush();
    await disk.cutPower(stoppedNode, { hangMs: 0, flush: false });
    expect(readFileSync(path, "utf8") === left).toBe(true);
  });

  test.each([0, 1])("refuses to touch another file system in its place (hang: %i ms)", async (hangMs) => {
    const { disk, folder, events } = await newDisk();
    // A tmpfs takes no harm if the check ever fails.
    execFileSync("env", [...disk.enter, "mount", "-n", "-t", "tmpfs", "other", join(folder, "disk")]);
    await expect(disk.cutPower(stoppedNode, { hangMs, flush: false })).rejects.toThrow("is not on our loop device");
    expect(events).toMatchObject([{ type: "error", endsRun: true }]);
  });

  test("thaws and vanishes when its disk holder loses Minos while it hangs", async () => {
    const { disk, folder } = await newDisk();
    expect(readText("/proc/self/mounts")).not.toContain(folder);
    expect(loopFiles(folder)).toHaveLength(1);
    const cut = disk.cutPower(stoppedNode, { hangMs: 2_000, flush: false }).catch(() => null);
    await disk.close();
    await until("the loop device is free", () => loopFiles(folder).length === 0);
    await cut;
  });

  test("is refused to a user who is not root, with a way out", () => {
    const getuid = vi.spyOn(process as { getuid: () => number }, "getuid").mockReturnValue(1000);
    onTestFinished(() => getuid.mockRestore());
    expect(whyNoPowerCuts()).toMatch(/only root .* --on docker/);
  });
});
