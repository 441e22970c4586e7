// The part of `minos clean` that repeats the command in the image of Minos. ../beside/clean.ts says why.
import type { CleanRequest, Terminal } from "../../../cli/index.js";
import { ClusterError, type CleanReport } from "../../../cluster/index.js";
import { documentFromImage } from "./hand-over.js";

/** Cleans up after the commands that ran in the image. The clean-up on this machine then lists the runs that stay. */
export async function cleanInImage({ keepImages = false }: CleanRequest, terminal: Terminal): Promise<CleanReport> {
  const { probeEngine } = await import("../../index.js");
  const { prepareClean } = await import("../beside/index.js");
  const nothing = { removed: [], kept: [], failed: [] };

  // The command itself reports an engine that cannot be reached.
  const engine = await probeEngine(() => undefined);
  if (!engine.works) return nothing;

  try {
    const image = await prepareClean();
    if (image === undefined) return nothing;

    const args = keepImages ? ["clean", "--keep-images"] : ["clean"];
    return { ...(await documentFromImage<CleanReport>({ image, args, cwd: "/", paths: [] }, terminal)), kept: [] };
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { ...nothing, failed: [`the clean-up in the image of Minos: ${error.message}`] };
  }
}
