// The one rule for where a compose test runs: on this machine if that can carry it out, and otherwise in the image.
import { findProgram } from "../../../cluster/index.js";
import { isFilterable } from "../packet-filter/filter-program.js";
import { inImageVariable, runsInImage, UsageError } from "../../../common/index.js";
import { hasCompose } from "../index.js";
import { placeOfEngine } from "./engine-place.js";
import type { Needs } from "./needs.js";

/** Returns a clause that says why a test with these needs runs in the image, or null if it runs here. */
export async function whyInImage({ programs }: Pick<Needs, "programs">): Promise<string | null> {
  const wish = process.env[inImageVariable] ?? "";
  // The paths of Windows cannot be those of a container.
  if (wish === "never" || runsInImage() || process.platform === "win32") return null;
  if (wish === "always") return `${inImageVariable} asks for that`;
  if (wish !== "") throw new UsageError(`${inImageVariable} is "${wish}"`, "set it to always or never, or unset it");

  // Without an engine the image is no help, and the command reports that itself.
  const engine = await placeOfEngine().catch(() => null);
  if (engine === null) return null;
  if (!engine.isHere) return "the engine runs in a virtual machine or in another network";
  if (!isFilterable) return null;

  const missing = programs.filter((name) => findProgram(name) === null);
  if (!(await hasCompose())) missing.push("Docker Compose");
  return missing.length === 0 ? null : `this machine lacks ${missing.join(", ")}`;
}
