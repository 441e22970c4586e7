// Decides what `minos doctor` is about, both for its checks and for its hand-over to the image.
import type { DoctorFlags } from "../../../cli/index.js";
import { composeFileIn } from "../file/files.js";

/** Whether the user asks about a cluster of Kubernetes, to which the engine of this machine does not matter. */
export const isAboutOtherMachines = ({ kubernetes, context }: DoctorFlags): boolean =>
  (kubernetes ?? context) !== undefined;

/** Unless an option names something else to check, `minos doctor` checks the compose file of the working folder. */
export function fileToCheck(flags: DoctorFlags): string | undefined {
  const hasOtherSubject = flags["system"] !== undefined || isAboutOtherMachines(flags);
  return flags["compose"] ?? (hasOtherSubject ? undefined : composeFileIn("."));
}
