// What `minos doctor` checks for a compose file: the engine, Docker Compose, the packet filters, and the file itself.
import {
  findingsOfProbes,
  flagOf,
  joinRepeated,
  machineFindings,
  type DoctorFlags,
  type Register,
  type Show,
  type Terminal,
} from "../../../cli/index.js";
import { probeCompose } from "../index.js";

export const addToDoctor: Register = (command) => {
  command
    .option(
      "--compose <file>",
      "Check what this compose file needs. (default: the compose file in the current folder)",
      joinRepeated,
    )
    .addOption(flagOf("profile"))
    .addOption(flagOf("allow"));
};

/** A compose file does not use the backend `docker`, so the slow probes of that backend are left out. */
export async function checkProject(file: string, flags: DoctorFlags, show: Show, terminal: Terminal): Promise<void> {
  const { probeEngine } = await import("../../index.js");
  const { profile, allow } = flags;
  const project = { file: file.split(","), profiles: profile?.split(","), allow: allow?.split(",") };

  const engine = await probeEngine((line) => terminal.err(line));
  const hasEngine = show(findingsOfProbes("docker", { engine }, false));
  if (hasEngine) show(findingsOfProbes("compose", await probeCompose(project), false));

  show(machineFindings(false));
}

/** Checks whether this machine could test a compose file. The command itself has reported on the engine. */
export async function checkCompose(show: Show): Promise<void> {
  const { probeEngine } = await import("../../index.js");

  const engine = await probeEngine(() => undefined);
  if (engine.works) show(findingsOfProbes("compose", await probeCompose(), true));
}
