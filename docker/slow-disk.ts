// Throttles a container's disk writes through its control group. The engine sets such limits only
// at creation, so Minos writes them itself. That needs root on the engine's machine.
import { accessSync, constants, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import type Docker from "dockerode";
import { scriptText } from "../common/index.js";
import { ClusterError, readText, type Cgroups, type WriteProbe } from "../cluster/index.js";
import { ask, messageOf } from "./engine.js";
import { dataDirectory } from "./host-files.js";
import { foldersOf } from "./process.js";
import { runInside } from "./run-inside.js";

const root = "/sys/fs/cgroup";

/** Returns why we cannot throttle disks with control groups of version 1 or 2; null if we can. */
export function whyNoSlowDisks(): string | null {
  try {
    const second = readText(`${root}/cgroup.controllers`);
    if (second !== null && !second.split(/\s+/).includes("io"))
      return "the kernel's control groups have no io controller";
    accessSync(second === null ? `${root}/blkio` : root, constants.W_OK);
    return null;
  } catch (error) {
    return `the control groups of this machine cannot be written to (${messageOf(error)}): it takes root, and the engine on this machine`;
  }
}

/** Limits the rate of a container's writes. Null removes the limit. */
export async function limitWrites(docker: Docker, cgroups: Cgroups, bytesPerS: number | null): Promise<void> {
  const device = await deviceOf(docker);
  for (const folder of foldersOf(cgroups, "blkio"))
    for (const [file, limit] of [
      ["blkio.throttle.write_bps_device", String(bytesPerS ?? 0)],
      ["io.max", `wbps=${bytesPerS ?? "max"}`],
    ] as const)
      if (existsSync(`${folder}/${file}`)) return writeFileSync(`${folder}/${file}`, `${device} ${limit}`);
  throw new ClusterError("the container's control group has no limit for a disk on this machine");
}

/** The "major:minor" of the engine's whole disk. The kernel cannot throttle a partition. */
async function deviceOf(docker: Docker): Promise<string> {
  const { DockerRootDir } = (await ask("ask where containers are stored", () => docker.info())) as {
    readonly DockerRootDir: string;
  };
  const { dev } = statSync(DockerRootDir);
  // Like major() and minor() of the C library.
  const number = `${(dev >>> 8) & 0xfff}:${(dev & 0xff) | ((dev >>> 12) & 0xfff00)}`;
  const isPart = existsSync(`/sys/dev/block/${number}/partition`);
  return isPart ? readFileSync(`/sys/dev/block/${number}/../dev`, "utf8").trim() : number;
}

/** Measures a write. Rejects if the container is down or has no Node.js. */
export async function probeWrites(docker: Docker, container: Docker.Container, bytes: number): Promise<WriteProbe> {
  const script = [
    scriptText("docker/scripts/timed-write.cjs"),
    `${dataDirectory}/.minos-probe`,
    String(bytes),
  ] as const;
  const output = await runInside(docker, container, script, "try the disk");
  return { bytes, ...(JSON.parse(output) as Pick<WriteProbe, "tookMs">) };
}
