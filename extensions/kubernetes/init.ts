// Writes down the guessed roles of manifests for `minos init`, so that the user can correct them.
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { readManifests, type Manifests } from "./manifests/read.js";
import type { KubernetesOptions } from "./system.js";

export interface PlannedRoles {
  /** The paths for `--kubernetes` that cover both the manifests and their `x-minos`. */
  readonly paths: readonly string[];
  /** The text of the new file, or null if the user has an `x-minos` already. */
  readonly text: string | null;
  /** The lines to show to the user. */
  readonly lines: readonly string[];
}

/** Plans the file `rolesFile`, and writes nothing. Throws UsageError if a manifest is wrong. */
export function planRoles(options: KubernetesOptions, rolesFile: string, recoveryBound?: string): PlannedRoles {
  const given = [options.manifests].flat();
  const isCovered = given.some((path) => [resolve(rolesFile), resolve(dirname(rolesFile))].includes(resolve(path)));
  const withRolesFile = isCovered ? given : [...given, rolesFile];
  const existing = existsSync(rolesFile) ? withRolesFile : given;

  const manifests = readManifests(existing, options);
  const { extensionFile, notes } = manifests;
  if (extensionFile === null) return { paths: withRolesFile, text: textOf(manifests, recoveryBound), lines: notes };

  const leftToUser = recoveryBound === undefined ? [] : [`add      recovery_bound: ${recoveryBound} to your x-minos`];
  const lines = [...notes, `kept     ${extensionFile}, which has your x-minos`, ...leftToUser];
  return { paths: existing, text: null, lines };
}

function textOf({ stated }: Manifests, recoveryBound?: string): string {
  const listOf = (names: readonly string[]): string => `[${names.map((name) => JSON.stringify(name)).join(", ")}]`;
  const bound = recoveryBound === undefined ? "# recovery_bound: 2m" : `recovery_bound: ${recoveryBound}`;

  return `# \`minos init\` guessed these roles; correct what is wrong. Give this file to --kubernetes, but not to kubectl.
x-minos:
  nodes: ${listOf(stated.nodes)} # These get faults.
  serve: ${listOf(stated.serve)} # These get clients.
  exclude: ${listOf(stated.exclude)} # These are left alone.
  # leader: role=primary # The label of the leader's pod. Faults then aim at it.
  # operator: NAMESPACE/NAME # The Deployment of an operator that is not among the manifests.
  # election_timeout: 30s # How long the system needs to replace a leader. Faults last longer.
  ${bound} # How soon the system promises to serve again after a fault.
`;
}
