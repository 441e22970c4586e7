// Finds the image that holds this very Minos, and builds it from the installed package if the engine has none.
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterError, namesIn, readText } from "../../../cluster/index.js";
import { isInstalledInImage, packageInfo } from "../../../common/index.js";
import { callEngine, connectEngine, engineVariables, inspectContainer, repository } from "../../index.js";

export const dockerfile = "docker/minos/Dockerfile";
const imageRepository = `${repository}/minos`;

/** Names the image after the code of a built clone or an installed package, so that no command runs older code. */
export function imageNameOf(root: string): string {
  const scripts = ["cluster/scripts", "docker/scripts", "run/scripts"].flatMap((folder) =>
    namesIn(join(root, folder)).map((name) => join(folder, name)),
  );
  // main.js names its chunks by their hashes, and so stands for all of them.
  const files = [dockerfile, "dist/cli/main.js", "dist/docker/beside/entry.js", ...scripts.toSorted()];

  const hash = createHash("sha256");
  for (const file of files) if (!file.endsWith(".test.ts")) hash.update(readFileSync(join(root, file)));
  return `${imageRepository}:${packageInfo().version}-${hash.digest("hex").slice(0, 12)}`;
}

/** The image that the user has chosen: with `MINOS_IMAGE`, or by starting this process with `docker run`. */
export async function chosenImage(): Promise<string | undefined> {
  return process.env["MINOS_IMAGE"] || (await ownContainer())?.Image;
}

/** Describes the container of this process, if the user has started the image of Minos with `docker run`. */
export async function ownContainer() {
  if (!isInstalledInImage()) return undefined;

  // The engine mounts a container's /etc/hostname from a folder that is named after the container.
  const id = /\/([\da-f]{64})\/hostname /.exec(readText("/proc/self/mountinfo") ?? "")?.[1];
  if (id === undefined) return undefined;
  return inspectContainer(connectEngine().getContainer(id), "the container of Minos");
}

/** The names of the images of Minos that were built for this engine, the newest first. */
export async function builtImages(): Promise<readonly string[]> {
  const filters = { reference: [imageRepository] };
  const images = await callEngine("list the images", (abortSignal) =>
    connectEngine().listImages({ filters, abortSignal }),
  );
  return images.toSorted((a, b) => b.Created - a.Created).flatMap(({ RepoTags }) => RepoTags ?? []);
}

/** Returns the image to run in. A build shows its progress on standard error. Rejects with ClusterError. */
export async function imageOfMinos(signal: AbortSignal, onProgress: (line: string) => void): Promise<string> {
  const chosen = await chosenImage();
  if (chosen !== undefined) return chosen;

  const { root } = packageInfo();
  const name = imageNameOf(root);
  if ((await builtImages()).includes(name)) return name;

  onProgress(`building the image ${name}, once for this version of Minos`);
  const env = { ...process.env, ...engineVariables() };
  const args = ["build", "--file", join(root, dockerfile), "--tag", name, root];
  const build = spawn("docker", args, { env, signal, stdio: ["ignore", process.stderr, process.stderr] });
  await once(build, "exit").catch((error: Error) => {
    signal.throwIfAborted();
    onProgress(error.message);
  });
  if (build.exitCode === 0) return name;

  throw new ClusterError(
    "`docker build` has not built the image of Minos",
    "the build downloads images and packages; without a network, name an image of Minos in MINOS_IMAGE (docs/compose.md#where-the-image-comes-from)",
  );
}
