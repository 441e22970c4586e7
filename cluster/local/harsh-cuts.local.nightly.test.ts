// Tests on real loop devices what a power cut leaves of unsynced data and names, and that it leaves the rest alone.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeName, unsyncedFates, type PowerCut } from "../index.js";
import { PrivateDisk } from "./private-disk.js";
import { describeWithPowerCuts } from "./testing/require-power-cuts.js";
import { entriesBelow } from "../../common/index.js";

/** `fill N LETTER` prints so many letters. The holder lists a folder a moment after its sync, so `settle` waits. */
const helpers = 'fill() { head -c "$1" /dev/zero | tr "\\0" "$2"; }; settle() { sync "$@"; sleep 1; }';

async function newDisk() {
  const folder = mkdtempSync(join(tmpdir(), "minos-disk-"));
  const disk = new PrivateDisk(folder, { node: nodeName("n1"), emit: () => undefined });
  onTestFinished(() => disk.close().then(() => rmSync(folder, { recursive: true })));
  await disk.create();
  const data = disk.dataDirectory;
  const shell = (script: string) => void execFileSync("sh", ["-ec", `${helpers}; cd ${data}; ${script}`]);
  /** All that `before` writes is durable. `last` is what the node does just before the cut. */
  async function cut(before: string, last: string, how: Partial<PowerCut>) {
    await disk.empty();
    mkdirSync(data);
    shell(before);
    await disk.flush();
    const user = { end: () => shell(last), observe: () => ({ state: "exited" as const }) };
    const { marker, files } = await disk.cutPower(user, { hangMs: 0, flush: false, ...how });
    expect(marker).toBe("lost");
    const paths = entriesBelow(data)
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    return {
      files,
      left: Object.fromEntries(paths.map((path) => [relative(data, path), readFileSync(path, "latin1")])),
    };
  }
  return { cut, disk };
}

describeWithPowerCuts("a cut of unsynced data", () => {
  test.each([
    ["drop", "dropped", 0],
    ["zero", "zeroed", 5_000],
  ] as const)("with %s, an append is %s, and the evidence names its bytes", async (unsynced, what, zeros) => {
    const { cut } = await newDisk();
    const { left, files } = await cut(`fill 4096 a > 'a "log"'`, `fill 5000 b >> 'a "log"'`, { unsynced });
    expect(left).toEqual({ 'a "log"': "a".repeat(4_096) + "\0".repeat(zeros) });
    expect(files).toEqual([{ file: 'a "log"', what, offset: 4_096, bytes: 5_000 }]);
  });

  test.each(["drop", "zero"] as const)("with %s, a write into preallocated room is only dropped", async (unsynced) => {
    const { cut } = await newDisk();
    const { files } = await cut("fallocate -l 65536 log", "fill 100 b | dd of=log conv=notrunc status=none", {
      unsynced,
    });
    expect(files).toEqual([{ file: "log", what: "dropped", offset: 0, bytes: 100 }]);
  });

  test("a tear keeps whole sectors from the front, of an append and of an overwrite, or all of a file", async () => {
    const { cut } = await newDisk();
    const seen = new Set<string>();
    for (let seed = 1; seed <= 12; seed++) {
      const last = "fill 9000 b >> log; fill 8192 b | dd of=pages bs=4096 seek=1 conv=notrunc status=none";
      const { left, files } = await cut("fill 700 a > log; fill 16384 a > pages", last, { unsynced: "tear", seed });
      const lostFrom = (file: string) => files.find((one) => one.file === file)?.offset;
      const log = lostFrom("log") ?? 9_700;
      const pages = lostFrom("pages") ?? 12_288;
      expect(files.filter(({ what, offset }) => what !== "torn" || offset % 512 !== 0)).toEqual([]);
      expect(left["log"]?.replace(/\0+$/, "")).toBe("a".repeat(700).padEnd(log, "b"));
      expect(left["pages"]).toBe("a".repeat(4_096).padEnd(pages, "b").padEnd(16_384, "a"));
      seen.add(log === 9_700 ? "whole" : left["log"]?.length === log ? "short" : "zeros");
    }
    expect(seen).toEqual(new Set(["whole", "short", "zeros"]));
  });

  test.each(unsyncedFates)("%s changes no byte that fsync, O_DSYNC or msync has saved", async (unsynced) => {
    const { cut } = await newDisk();
    const mapped =
      "import mmap; f = open('mapped', 'r+b'); m = mmap.mmap(f.fileno(), 0); m[:] = b'b' * 5000; m.flush()";
    const last = `fill 5000 b > synced; sync synced; fill 5000 b | dd of=dsync oflag=dsync status=none; python3 -c "${mapped}"`;
    const text = "b".repeat(5_000);
    const { left, files } = await cut("fill 5000 a > mapped", last, { unsynced });
    expect([left, files]).toEqual([{ synced: text, dsync: text, mapped: text }, []]);
  });

  test("a synced file whose new name is lost is not called an unsynced write", async () => {
    const { cut } = await newDisk();
    const { left, files } = await cut("printf old > state", "printf new > tmp; sync tmp; mv tmp state", {});
    expect(left).toEqual({ state: "old", tmp: "new" });
    expect(files).toEqual([{ file: "state", what: "name-lost", offset: 0, bytes: 0 }]);
  });

  test("ext4 does not save a file that was renamed over another without a sync", async () => {
    const { cut } = await newDisk();
    const { left, files } = await cut("printf old > state", "printf new > tmp; mv tmp state; sync .", {});
    expect([left, files]).toEqual([{ state: "" }, [{ file: "state", what: "dropped", offset: 0, bytes: 3 }]]);
  });
});

describeWithPowerCuts("a cut that undoes unsynced names", () => {
  const before = "mkdir in out; printf 1 > a; printf 2 > b; printf 3 > in/c; chown 7:8 a; chmod 640 a";
  const old = { a: "1", b: "2", "in/c": "3" };
  const make = (path: string) => `printf new > ${path}; sync ${path}`;

  test.each([
    ["a synced file vanishes", make("d"), old],
    ["a sync of another folder saves nothing", `${make("d")}; settle in`, old],
    ["a sync of its folder saves it", `${make("d")}; settle .`, { ...old, d: "new" }],
    ["a sync of the whole disk saves it", `${make("d")}; settle -f .`, { ...old, d: "new" }],
    ["only names after the last sync vanish", `${make("d")}; settle .; ${make("e")}`, { ...old, d: "new" }],
    ["a rename goes back", "mv a d; sync d", old],
    ["a swap goes back", "mv a t; mv b a; mv t b; sync a b", old],
    ["a replaced file returns, and a removed one does not", `${make("t")}; mv t a; rm b`, { a: "1", "in/c": "3" }],
    ["a synced replacement stays", `${make("t")}; mv t a; settle .`, { ...old, a: "new" }],
    ["a second name vanishes", "ln a d; sync d", old],
    ["a move between folders goes back", "mv in/c out/c; sync out/c", old],
    ["a move stays once its target is synced", "mv in/c out/c; settle out", { a: "1", b: "2", "out/c": "3" }],
    ["a move stays once its source is synced", "mv in/c out/c; settle in", { a: "1", b: "2", "out/c": "3" }],
    ["a renamed folder goes back", "mv in other; sync other/c", old],
    ["a new folder vanishes with its synced files", `mkdir new; ${make("new/d")}; settle new`, old],
    ["a synced new folder keeps only synced names", `mkdir new; settle .; ${make("new/d")}`, old],
    ["a new folder stays with an older file", "mkdir new; mv in/c new/c; settle in", { a: "1", b: "2", "new/c": "3" }],
    [
      "a folder that replaced a removed one stays",
      `mkdir t; ${make("t/d")}; settle t; rm -r in; mv t in; sync in/d`,
      { a: "1", b: "2", "in/d": "new" },
    ],
  ])("%s", async (_, last, expected) => {
    const { cut } = await newDisk();
    expect((await cut(before, last, { watchNamesMs: 1 })).left).toEqual(expected);
  });

  test("a file returns with its owner and mode, the evidence names it, and no trace of names is left", async () => {
    const { cut, disk } = await newDisk();
    const { files } = await cut(before, `${make("t")}; mv t a`, { watchNamesMs: 1 });
    expect(files).toEqual([{ file: "a", what: "name-undone", offset: 0, bytes: 3 }]);
    expect(statSync(join(disk.dataDirectory, "a"))).toMatchObject({ uid: 7, gid: 8, mode: 0o100640 });
    expect(await disk.cuts()).toMatchObject([{ had_new_names: true }]);
    const instances = execFileSync("env", [...disk.enter, "ls", "/sys/kernel/tracing/instances"], { encoding: "utf8" });
    // Other disks of the machine may be traced. An instance has the kernel's number of its device in its name.
    const { dev } = statSync(disk.dataDirectory);
    const major = (dev >> 8) & 0xfff;
    const minor = (dev & 0xff) | ((dev >> 12) & 0xfff00);
    expect(instances.split("\n")).not.toContain(`minos-names-${(major << 20) | minor}`);
  });
});
