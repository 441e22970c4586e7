// Chooses the image in which a node runs. A system may name an image, with a program of this machine as the fallback
// (`otherwise`) in case the image cannot be used. For a program of this machine, Minos builds an image.
import { ClusterError, type CapabilityName, type Program } from "../cluster/index.js";
import type { Images } from "./images.js";

export interface NodeImage {
  readonly reference: string;
  /** The program that runs in the image, which may be the fallback. */
  readonly program: Program;
  /** Tells the user which image runs, and why. Null if there was no choice. */
  readonly choice: string | null;
}

/**
 * Returns the image for a program, which is pulled or built. `prepare` lists the kinds of faults that the run needs.
 */
export async function chooseImage(
  images: Pick<Images, "program" | "fromHost" | "pull">,
  program: Program,
  prepare: readonly CapabilityName[],
): Promise<NodeImage> {
  if (program.kind === "node") return { reference: await images.program(program), program, choice: null };
  if (program.kind === "executable") {
    const reference = await images.fromHost("node", [program.path, ...(program.needs ?? [])]);
    return { reference, program, choice: `an image made of this machine's ${program.path}` };
  }

  const { reference, otherwise } = program;
  try {
    // The image cannot be used if the run slows disks, or if the pull fails. Both lead to the fallback below.
    const problem = `Minos confirms a slow disk by running this machine's Node.js in the container, which ${reference} lacks`;
    if (prepare.includes("disk-slow")) throw new ClusterError(problem, "leave these faults out");
    await images.pull(reference);
    return { reference, program, choice: `the image ${reference}` };
  } catch (error) {
    if (otherwise === undefined || !(error instanceof Error)) throw error;
    const fallback = await chooseImage(images, otherwise, prepare);
    return { ...fallback, choice: `${fallback.choice}, because ${error.message}` };
  }
}
