import { appendFileSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readArchive } from "./archive.js";
import { HostFiles } from "./host-files.js";

function folderWith(files: Readonly<Record<string, string | Buffer>>): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "minos-host-files-")));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "wanted"));
  for (const [path, content] of Object.entries(files)) writeFileSync(join(folder, path), content, { mode: 0o755 });
  return folder;
}

const namesFor = async (wanted: string): Promise<readonly string[]> =>
  (await readArchive((await HostFiles.of([wanted])).archive())).map(({ path }) => basename(path));

test("a folder brings the targets of its links, its scripts' interpreters and their libraries", async () => {
  const folder = folderWith({ "wanted/start": "#!/usr/bin/env -S A=b sed -f\n", outside: "", unrelated: "" });
  for (const [name, target] of Object.entries({ out: "../outside", broken: "gone", circle: "circle", self: "." }))
    symlinkSync(target, join(folder, "wanted", name));
  const names = await namesFor(join(folder, "wanted"));
  expect(names).toEqual(expect.arrayContaining(["start", "outside", "env", "sed", "libc.so.6"]));
  expect(names).not.toContain("unrelated");
});

test("a jar brings its class path, even if a line of the manifest ends within a name", async () => {
  // The manifest says "Class-Path: gone.jar sec\r\n ond.jar".
  const jar = Buffer.from(
    "UEsDBBQAAAAIAFkfmV31GoRwIwAAACQAAAAUAAAATUVUQS1JTkYvTUFOSUZFU1QuTUZzzkksLtYNSCzJ" +
      "sFJIz89L1ctKLFIoTk3m5VLIz0sB8Xi5AFBLAQIUAxQAAAAIAFkfmV31GoRwIwAAACQAAAAUAAAAAAAA" +
      "AAAAAACAAQAAAABNRVRBLUlORi9NQU5JRkVTVC5NRlBLBQYAAAAAAQABAEIAAABVAAAAAAA=",
    "base64",
  );
  const folder = folderWith({ "first.jar": jar, "second.jar": "", "third.jar": "" });
  const names = await namesFor(join(folder, "first.jar"));
  expect(names.filter((name) => name.endsWith(".jar"))).toEqual(["first.jar", "second.jar"]);
});

test("the hash changes with a wanted file, and not with its neighbours", async () => {
  const folder = folderWith({ "wanted/file": "one" });
  const hash = async () => (await HostFiles.of([join(folder, "wanted")])).hash();
  const first = await hash();
  writeFileSync(join(folder, "neighbour"), "");
  expect(await hash()).toBe(first);
  appendFileSync(join(folder, "wanted/file"), "two");
  expect(await hash()).not.toBe(first);
});

test("a wanted file that is missing is named", async () => {
  await expect(HostFiles.of(["/nowhere/at-all"])).rejects.toThrow("must copy /nowhere/at-all into an image");
});
