// What a local node sees of shared memory before and after a reboot. Each command stands for one life of the node.
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeName } from "../index.js";
import { LocalMachine } from "./local-machine.js";
import { PrivateDisk } from "./private-disk.js";
import { describeWithPowerCuts } from "./testing/require-power-cuts.js";

const node = nodeName("n1");

/** Creates a node whose folder is in `parent`. `live` runs a shell command as that node, and returns its output. */
async function createNode(parent: string) {
  const directory = mkdtempSync(join(parent, "minos-machine-"));
  const disk = new PrivateDisk(directory, { node, emit: () => undefined });
  onTestFinished(async () => {
    await disk.close();
    rmSync(directory, { recursive: true });
  });
  await disk.create();
  const machine = new LocalMachine(node, directory, disk);

  const [program = "", ...args] = [...disk.enter, ...machine.enter];
  const live = (command: string) => execFileSync(program, [...args, "sh", "-ec", command], { encoding: "utf8" }).trim();
  const cutPower = async () => {
    await disk.cutPower({ end: () => undefined, observe: () => ({ state: "exited" }) }, { hangMs: 0, flush: false });
    machine.reboot();
    await machine.booted();
  };
  return { machine, live, cutPower };
}

/** Returns a new path in the machine's /dev/shm, which is removed after the test. */
function pathInShm(): string {
  const path = `/dev/shm/minos-test-${randomUUID()}`;
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

describeWithPowerCuts("the machine of a local node", () => {
  test("a cut removes the node's shared memory, and leaves all that the user has prepared", async () => {
    const own = pathInShm();
    const file = pathInShm();
    const folder = pathInShm();
    writeFileSync(file, "prepared");
    mkdirSync(folder);
    writeFileSync(join(folder, "input"), "prepared too");
    const { machine, live, cutPower } = await createNode(tmpdir());
    live(`echo mark > ${own}; echo changed > ${file}`);
    expect(existsSync(own)).toBe(false);
    expect(live(`cat ${own}`), "the mark outlasts a life").toBe("mark");

    await cutPower();

    expect(live(`test ! -e ${own}; cat ${folder}/input`)).toBe("prepared too");
    expect(await machine.notReset()).toEqual([]);
    expect(live(`cat ${file}`)).toBe("prepared");
    expect(await machine.notReset()).toMatchObject([{ state: "shared-memory", path: file, access: "read" }]);
    expect(readFileSync(file, "utf8")).toBe("prepared");
  });

  test("a node whose own folder is in /dev/shm keeps its disk, and gets a new boot id", async () => {
    const { machine, live, cutPower } = await createNode("/dev/shm");
    const oldBootId = live("echo synced > disk/file; sync disk/file disk; cat /proc/sys/kernel/random/boot_id");

    await cutPower();

    expect(live("cat disk/file")).toBe("synced");
    expect(live("cat /proc/sys/kernel/random/boot_id")).not.toBe(oldBootId);
    expect(readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()).toBe(oldBootId);
    expect(await machine.notReset()).toEqual([]);
  });
});
