// Shows that Minos changes nothing that is mounted in a node's data. The mounts are bind mounts from the same disk,
// which a device number does not give away. They exist only in the namespace of a helper process.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { describeUnless } from "../../docker/testing/require-docker.js";
import { trimData } from "../../run/index.js";
import { temporaryFolder } from "../../test/testing/minos.js";
import { removeFolderOfRuns } from "../index.js";
import { readFiles, wipe, writeConfiguration } from "./disk.js";

/** A private namespace would hold on to the disks that other tests have mounted, and so break their power cuts. */
const ownNamespace = ["--map-root-user", "--mount", "--propagation", "slave"];
const canMount = spawnSync("unshare", [...ownNamespace, "true"]).status === 0;
const nobodyElse = new Set<never>();

/** Mounts `source` of the user on `target` in a run, and returns the run's folder as it is seen with the mount. */
async function runWithMount(source: string, target: string) {
  const root = realpathSync(temporaryFolder());
  for (const folder of ["user", "run/nodes/n1/data/wal"]) mkdirSync(join(root, folder), { recursive: true });
  for (const file of ["user/log", "run/nodes/n1/data/wal/log"]) writeFileSync(join(root, file), "original");

  const script = `mount --bind ${source} run/nodes/n1/${target} && echo mounted && read -r line`;
  const holder = spawn("unshare", [...ownNamespace, "sh", "-c", script], { cwd: root });
  onTestFinished(() => void holder.stdin.end());
  await once(holder.stdout, "data");

  return { run: `/proc/${holder.pid}/root${root}/run`, usersFile: join(root, "user/log") };
}

describeUnless(canMount ? null : "unshare cannot make a mount namespace here", "mounts in a node's data", () => {
  test.each([
    ["user", "data"],
    ["user", "data/wal"],
    ["user/log", "data/wal/log"],
  ])("%s, mounted on %s, is neither damaged nor wiped", async (source, target) => {
    const { run } = await runWithMount(source, target);
    const data = join(run, "nodes/n1/data");

    expect(await readFiles(data, nobodyElse)).toEqual([]);
    await expect(wipe(data, nobodyElse)).rejects.toThrow(`${target} is a mount`);
  });

  test.each([
    ["data", "log"],
    ["data/wal", "wal/log"],
  ])("a folder that is mounted on %s gets no configuration, and is not removed with the run", async (target, path) => {
    const { run, usersFile } = await runWithMount("user", target);

    const written = writeConfiguration(join(run, "nodes/n1/data"), [{ path, content: "new" }]);
    await expect(written).rejects.toThrow("leads out of the data directory");
    await trimData(run, []);
    expect(() => removeFolderOfRuns(run)).toThrow(`${target} is a mount`);

    expect(readFileSync(usersFile, "utf8")).toBe("original");
  });
});
