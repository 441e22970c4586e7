// Turns `--compose` into a system that brings its backend.
import { type System, settingsText } from "../cluster/index.js";
import { compose, composeName } from "../docker/compose/index.js";
import { UsageError, type SystemWithParts } from "../run/index.js";
import type { SystemChoice } from "./real-systems.js";
import { pairsIn } from "./settings.js";

/** `load` gives a system that `--system` names beside the file. Throws UsageError or ClusterError. */
export async function systemOfCompose(
  name: string,
  file: string,
  choice: SystemChoice,
  load: (choice: SystemChoice) => Promise<System>,
): Promise<SystemWithParts> {
  const { on: asked = "auto", client, targets, serve, exclude, allow } = choice;
  if (asked !== "auto" && asked !== composeName)
    throw new UsageError(`--on ${asked}: the services of a compose file run in its own containers`, "leave --on out");
  const named = (settings: Readonly<Record<string, string>>): Promise<System> =>
    load({ ...choice, settings: settingsText(Object.entries(settings)) });
  const { system, on } = await compose({
    file,
    client,
    system: name === composeName ? undefined : named,
    settings: Object.fromEntries(pairsIn(choice.settings)),
    targets: targets?.split(","),
    serve: serve?.split(","),
    exclude: exclude?.split(","),
    allow: allow?.split(","),
  });
  return { ...system, parts: { ...(system as SystemWithParts).parts, backends: [on] } };
}

/** Throws UsageError if an option of compose files comes without one. */
export function refuseServicesWithoutCompose(choice: SystemChoice): void {
  const idle = (["targets", "serve", "exclude", "allow"] as const).find((option) => choice[option] !== undefined);
  if (idle !== undefined) throw new UsageError(`--${idle} applies only to a compose file`, "add --compose FILE");
}
