// An image of this machine's files holds what its name stands for, even if a file changes meanwhile.
import { appendFileSync, mkdtempSync, realpathSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import type Docker from "dockerode";
import { expect, onTestFinished, test } from "vitest";
import { readArchive } from "./archive.js";
import type { EngineInfo } from "./engine.js";
import { HostFiles } from "./host-files.js";
import { Images } from "./images.js";

/** Makes an image of one file. `change` runs after the hash, in the first `times` imports. */
function importing(change: (file: string) => void, times: number) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "minos-images-")));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "file");
  writeFileSync(file, "one");
  /** The content of the file, by the tag of its image. */
  const stored: Record<string, string | undefined> = {};
  let imports = 0;
  const docker = {
    getImage: () => ({ inspect: () => Promise.reject(Object.assign(new Error("no such image"), { statusCode: 404 })) }),
    async importImage(archive: Readable, { tag }: { readonly tag: string }) {
      if (imports++ < times) change(file);
      stored[tag] = (await readArchive(archive)).find(({ path }) => `/${path}` === file)?.content.toString();
      return Readable.from([]);
    },
    modem: { followProgress: (_: unknown, done: (error: null, output: null) => void) => done(null, null) },
  };
  const engine = { os: process.platform, arch: process.arch === "x64" ? "amd64" : process.arch } as EngineInfo;
  const images = new Images(docker as unknown as Docker, engine, {}, null, new AbortController().signal);
  return { folder, file, stored, made: images.withOnly("node", [folder]) };
}

function replace(file: string): void {
  writeFileSync(`${file}.new`, "two");
  renameSync(`${file}.new`, file);
}

test.each([
  ["grows", (file: string) => appendFileSync(file, "two"), "onetwo"],
  ["shrinks", (file: string) => writeFileSync(file, "1"), "1"],
  ["is replaced by one of its size", replace, "two"],
  ["vanishes", (file: string) => rmSync(file), undefined],
])("if a file %s during the import, the only image has the new content and its hash", async (_, change, content) => {
  const { folder, stored, made } = importing(change, 1);
  const reference = await made;
  const tag = (await HostFiles.of([folder])).hash().slice(0, 16);
  expect([reference, stored]).toStrictEqual([`minos.local/node:${tag}`, { [tag]: content }]);
});

test("a file that keeps changing is named, and gives no image", async () => {
  const { file, stored, made } = importing((path) => appendFileSync(path, "more"), Infinity);
  await expect(made).rejects.toThrow(`${file} changed while Minos read it`);
  expect(stored).toEqual({});
});
