// The owner of a run in the image is a process of the engine's machine, and only a process there can see whether it
// lives. So `minos clean` repeats itself in the image.
import { runsInImage } from "../../../common/index.js";
import { callEngine, connectEngine } from "../../index.js";
import { builtImages, chosenImage } from "./image.js";
import { launcherLabel, ownVolume, userId } from "./launch.js";

/**
 * Removes the containers whose launcher was killed before it started them, and returns an image in which to clean up.
 * Returns undefined if this user has never run Minos in an image, or if none is left. A clean-up builds nothing.
 */
export async function prepareClean(): Promise<string | undefined> {
  if (runsInImage()) return undefined;

  const docker = connectEngine();
  const { Volumes } = await callEngine("list the volumes", (abortSignal) => docker.listVolumes({ abortSignal }));
  if (!(Volumes ?? []).some(({ Name }) => Name === ownVolume())) return undefined;

  const filters = { label: [`${launcherLabel}=${userId()}`], until: ["5m"] };
  await callEngine("remove the unstarted containers of Minos", () => docker.pruneContainers({ filters }));
  return (await chosenImage()) ?? (await builtImages())[0];
}
