// Shows that Minos changes only the files that belong to one node alone. Each test has the data directories of two
// nodes, and a folder of the user with one file. Mounts are in disk.local.test.ts.
import { chownSync, closeSync, existsSync, linkSync, mkdirSync, openSync, readFileSync, renameSync } from "node:fs";
import { rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryFolder } from "../../test/testing/minos.js";
import { filesUsedBy, ownEntries } from "../index.js";
import { changeOwner, readFiles, wipe, writeConfiguration, writeDamage } from "./disk.js";

const original = "original";
const nobodyElse = new Set<never>();

function setUp() {
  const root = temporaryFolder();
  const at = (path: string): string => join(root, path);
  for (const folder of ["user", "n1/wal", "n2"]) mkdirSync(at(folder), { recursive: true });
  for (const file of ["user/log", "n1/wal/log"]) writeFileSync(at(file), original);

  const usedByN2 = (pids: readonly number[] = []) => new Set(filesUsedBy(at("n2"), pids));
  return {
    at,
    usedByN2,
    textOf: (path: string): string => readFileSync(at(path), "utf8"),
    candidates: async (pids?: readonly number[]) => {
      const files = await readFiles(at("n1"), usedByN2(pids));
      return files.map(({ path }) => path).toSorted();
    },
    damage: (path: string, after: string | null = "damaged") =>
      writeDamage(at("n1"), usedByN2(), {
        path,
        before: Buffer.from(original),
        after: after === null ? null : Buffer.from(after),
      }),
  };
}

type Arrange = (at: (path: string) => string) => void;

function replaceByLink(path: string, target: string): void {
  rmSync(path, { recursive: true });
  symlinkSync(target, path);
}

/** Ways in which `wal/log` of n1 is not the node's own, each with the other path that leads to the file. */
const sharings: readonly (readonly [string, string, Arrange])[] = [
  ["has a hard link in the user's folder", "user/copy", (at) => linkSync(at("n1/wal/log"), at("user/copy"))],
  ["has a hard link in another node's data", "n2/log", (at) => linkSync(at("n1/wal/log"), at("n2/log"))],
  [
    "has hard links both inside and outside",
    "user/copy",
    (at) => {
      for (const name of ["n1/checkpoint", "user/copy"]) linkSync(at("n1/wal/log"), at(name));
    },
  ],
  ["is a symbolic link", "user/log", (at) => replaceByLink(at("n1/wal/log"), at("user/log"))],
  ["lies behind a symbolic link", "user/log", (at) => replaceByLink(at("n1/wal"), at("user"))],
  [
    "lies in a data directory that is a symbolic link",
    "user/data/wal/log",
    (at) => {
      renameSync(at("n1"), at("user/data"));
      symlinkSync(at("user/data"), at("n1"));
    },
  ],
  ["is the target of another node's symbolic link", "n2/log", (at) => symlinkSync("../n1/wal/log", at("n2/log"))],
  ["lies in a folder to which another node links", "n2/wal/log", (at) => symlinkSync("../n1/wal", at("n2/wal"))],
];

test.each(sharings)("a file that %s is not chosen, nor damaged if it was chosen before", async (_, other, arrange) => {
  const { at, textOf, candidates, damage } = setUp();
  expect(await candidates()).toEqual(["wal/log"]);

  arrange(at);

  expect(await candidates()).toEqual([]);
  await expect(damage("wal/log")).rejects.toThrow("no longer belongs to this node alone");
  await expect(damage("wal/log", null)).rejects.toThrow("no longer belongs to this node alone");
  expect([textOf(other), textOf("n1/wal/log")]).toEqual([original, original]);
});

test("a file whose hard links all lie in the node's data is damaged under all its names", async () => {
  const { at, textOf, candidates, damage } = setUp();
  linkSync(at("n1/wal/log"), at("n1/checkpoint"));
  expect(await candidates()).toEqual(["checkpoint", "wal/log"]);

  await damage("wal/log");

  expect([textOf("n1/wal/log"), textOf("n1/checkpoint")]).toEqual(["damaged", "damaged"]);
});

if (process.platform === "linux") {
  test("a file that a process of another node has open is not chosen", async () => {
    const { at, candidates } = setUp();
    const descriptor = openSync(at("n1/wal/log"), "r");
    onTestFinished(() => closeSync(descriptor));

    expect(await candidates([process.pid])).toEqual([]);
  });

  test("a write reaches the file that was judged, even if its folder is swapped for a link just before", () => {
    const { at, textOf } = setUp();

    for (const { contentPath } of ownEntries(at("n1"), { isWanted: (path) => path === "wal/log" })) {
      renameSync(at("n1/wal"), at("n1/moved"));
      symlinkSync(at("user"), at("n1/wal"));
      writeFileSync(contentPath, "damaged");
    }

    expect([textOf("user/log"), textOf("n1/moved/log")]).toEqual([original, "damaged"]);
  });
}

test("a removed file comes back, but not through a link that the node has put in its way", async () => {
  const { at, textOf, damage } = setUp();
  const restore = () => writeDamage(at("n1"), nobodyElse, { path: "wal/log", before: null, after: Buffer.from("old") });

  await damage("wal/log", null);
  await restore();
  expect(textOf("n1/wal/log")).toBe("old");

  rmSync(at("user/log"));
  replaceByLink(at("n1/wal/log"), at("user/log"));
  await restore();
  replaceByLink(at("n1/wal"), at("user"));
  await restore();
  expect(existsSync(at("user/log"))).toBe(false);
});

test("a configuration file is not written into a folder of the user to which the node has linked", async () => {
  const { at, textOf } = setUp();
  symlinkSync(at("user"), at("n1/conf"));
  const write = (path: string, content: string) => writeConfiguration(at("n1"), [{ path, content }]);

  await expect(write("conf/log", "new")).rejects.toThrow("leads out of the data directory");
  await expect(write("conf/more/file", "new")).rejects.toThrow("leads out of the data directory");
  // A file that is right already need not be written.
  await write("conf/log", original);

  expect(textOf("user/log")).toBe(original);
  expect(existsSync(at("user/more"))).toBe(false);
});

test("a configuration file is written through a link that stays in the node's data, into new folders", async () => {
  const { at, textOf } = setUp();
  symlinkSync("wal", at("n1/current"));

  await writeConfiguration(at("n1"), [{ path: "current/a/b/node.conf", content: "new" }]);

  expect(textOf("n1/wal/a/b/node.conf")).toBe("new");
});

test("a wipe takes only the names of linked files", async () => {
  const { at, textOf } = setUp();
  linkSync(at("user/log"), at("n1/seed"));
  symlinkSync(at("user"), at("n1/conf"));

  await wipe(at("n1"), nobodyElse);

  expect(existsSync(at("n1"))).toBe(false);
  expect(textOf("user/log")).toBe(original);
});

test("a wipe is refused if another node would lose files, or if the node would keep its own", async () => {
  const { at, textOf, usedByN2 } = setUp();
  symlinkSync("../n1/wal", at("n2/wal"));
  await expect(wipe(at("n1"), usedByN2())).rejects.toThrow("data/wal is used by another node");
  expect(textOf("n2/wal/log")).toBe(original);

  replaceByLink(at("n1"), at("user"));
  await expect(wipe(at("n1"), nobodyElse)).rejects.toThrow("data is a link to another folder");
});

// Only root can give files away, and so only root confines nodes to another user.
if (process.getuid?.() === 0) {
  test("a confined node's user gets the node's own files, and none of the user's", async () => {
    const { at } = setUp();
    chownSync(at("user/log"), 1000, 1000);
    linkSync(at("user/log"), at("n1/seed"));
    symlinkSync(at("user"), at("n1/conf"));

    await changeOwner(at("n1"), 65_534);

    const owners = ["n1", "n1/wal/log", "user", "user/log"].map((path) => statSync(at(path)).uid);
    expect(owners).toEqual([65_534, 65_534, 0, 1000]);
  });
}
