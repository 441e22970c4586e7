// Shows that damage stays within the data volume of a service. The container never runs, so its image needs no program.
// In that image /data is a link to /db, so the mount at /data/shared lies inside the volume at /db.
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { pack, type Pack } from "tar-stream";
import { expect, onTestFinished, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import { connectEngine, newIdentity, NodeDisk } from "../index.js";
import { describeWithDocker } from "../testing/require-docker.js";
import { ServiceDisks } from "./service-disks.js";

type Header = Parameters<Pack["entry"]>[0];

const node = nodeName("n1");

/** Packs the entries. Each regular file has the content "original". */
function archiveOf(...entries: readonly Header[]): Promise<Buffer> {
  const archive = pack();
  for (const entry of entries) {
    if (entry.type === undefined) archive.entry(entry, "original");
    else archive.entry(entry);
  }
  archive.finalize();
  return buffer(archive);
}

async function setUp() {
  const docker = connectEngine();
  const options = { repo: "minos.local/test", tag: newIdentity("links").cluster };
  const root = await archiveOf({ name: "db", type: "directory" }, { name: "data", type: "symlink", linkname: "/db" });
  const progress = await docker.importImage(Readable.from([root]), options);
  await new Promise((resolve) => docker.modem.followProgress(progress, resolve));

  const Image = `${options.repo}:${options.tag}`;
  const mountPaths = ["/db", "/data/shared"];
  const Volumes = Object.fromEntries(mountPaths.map((path) => [path, {}]));
  const container = await docker.createContainer({ Image, Cmd: ["/never-started"], Volumes });
  onTestFinished(async () => {
    await container.remove({ v: true });
    await docker.getImage(Image).remove();
  });

  const put = async (...entries: readonly Header[]) =>
    container.putArchive(await archiveOf(...entries), { path: "/db" });
  await put({ name: "shared/key" }, { name: "a/table" }, { name: "b/table", type: "link", linkname: "a/table" });

  const disks = await ServiceDisks.of(node, container, [{ type: "volume", target: "/db" }], mountPaths);
  /** The text of each file below /db, also of those in the inner mount. */
  const texts = async () => {
    const files = await new NodeDisk(node, container, "/db").read();
    return Object.fromEntries(files.map(({ path, bytes }) => [path, String(bytes)]));
  };
  return { disks, put, texts };
}

await describeWithDocker("damage to a volume with links and mounts", () => {
  test("a mount behind a link of the image is not chosen, and hard links show the same damage", async () => {
    const { disks, texts } = await setUp();

    const files = await disks.read();
    expect(files.map(({ path }) => path)).toEqual(["a/table", "b/table"]);

    const { bytes: before, ...file } = files[1] ?? expect.fail("no file");
    await disks.writeDamage({ ...file, before, after: Buffer.from("damaged") });
    expect(await texts()).toEqual({ "a/table": "damaged", "b/table": "damaged", "shared/key": "original" });
    expect(await disks.read()).toMatchObject([{ otherNames: ["b/table"], access: file.access }, {}]);
  });

  test("a removed file comes back, but not through a link into another mount", async () => {
    const { disks, put, texts } = await setUp();
    await put({ name: "c", type: "symlink", linkname: "shared" });

    for (const path of ["a/key", "c/key"]) await disks.writeDamage({ path, before: null, after: Buffer.from("old") });

    expect(await texts()).toMatchObject({ "a/key": "old", "shared/key": "original" });
  });
});
