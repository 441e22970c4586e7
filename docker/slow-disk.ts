// Throttles a container's disk writes through its control group. The engine sets such limits only
// at creation, so Minos writes them itself. That needs root on the engine's machine.
import { accessSync, constants, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import type Docker from "dockerode";
import { scriptText } from "../common/index.js";
import { ClusterError, readText, type Cgroups, type WriteProbe } from "../cluster/index.js";
import { callEngine, messageOf } from "./engine.js";
import { dataDirectory } from "./host-files.js";
import { foldersOf } from "./cgroups.js";
import { runInside } from "./run-inside.js";

const cgroupRoot = "/sys/fs/cgroup";

/** Returns why Minos cannot throttle disks with control groups of version 1 or 2, or null if it can. */
export function whyNoSlowDisks(): string | null {
  try {
    const version2Controllers = readText(`${cgroupRoot}/cgroup.controllers`);
    if (version2Controllers !== null && !version2Controllers.split(/\s+/).includes("io"))
      return "the kernel's control groups have no io controller";
    accessSync(version2Controllers === null ? `${cgroupRoot}/blkio` : cgroupRoot, constants.W_OK);
    return null;
  } catch (error) {
    return `the control groups of this machine cannot be written to (${messageOf(error)}); that needs root's rights, and a Docker engine on this machine`;
  }
}

/** Limits the rate of a container's writes. Null removes the limit. */
export async function limitWrites(docker: Docker, cgroups: Cgroups, bytesPerS: number | null): Promise<void> {
  const device = await deviceOf(docker);
  // The first file belongs to control groups of version 1, and the second to version 2.
  const limitsByFile = [
    { file: "blkio.throttle.write_bps_device", limit: String(bytesPerS ?? 0) },
    { file: "io.max", limit: `wbps=${bytesPerS ?? "max"}` },
  ];

  for (const folder of foldersOf(cgroups, "blkio")) {
    for (const { file, limit } of limitsByFile) {
      if (existsSync(`${folder}/${file}`)) return writeFileSync(`${folder}/${file}`, `${device} ${limit}`);
    }
  }
  throw new ClusterError(
    "the disk cannot be slowed, because the container's control group on this machine has no setting that limits disk speed",
  );
}

/**
 * Returns "major:minor" of the whole disk that holds the containers, because the kernel cannot throttle a partition.
 */
async function deviceOf(docker: Docker): Promise<string> {
  const { DockerRootDir } = (await callEngine("ask where containers are stored", () => docker.info())) as {
    readonly DockerRootDir: string;
  };
  const { dev } = statSync(DockerRootDir);
  // The device number is split as major() and minor() of the C library do.
  const number = `${(dev >>> 8) & 0xfff}:${(dev & 0xff) | ((dev >>> 12) & 0xfff00)}`;
  const isPartition = existsSync(`/sys/dev/block/${number}/partition`);
  return isPartition ? readFileSync(`/sys/dev/block/${number}/../dev`, "utf8").trim() : number;
}

/** Measures how long writing and syncing `bytes` takes in the container. Rejects if it is down or has no Node.js. */
export async function probeWrites(docker: Docker, container: Docker.Container, bytes: number): Promise<WriteProbe> {
  const script = [
    scriptText("docker/scripts/timed-write.cjs"),
    `${dataDirectory}/.minos-probe`,
    String(bytes),
  ] as const;
  const output = await runInside(docker, container, script, "try the disk");
  return { bytes, ...(JSON.parse(output) as Pick<WriteProbe, "tookMs">) };
}
