// Lists which kinds of faults a system supports, and why it does not support the others.
import { folded } from "./labelled.js";

/** Why a kind of fault is unsupported on each backend, or null where it is supported. */
interface ReasonsByBackend {
  readonly local: string | null;
  readonly docker: string | null;
}

/** The reasons for each kind of fault, by its name. */
export type FaultSupport = Readonly<Record<string, ReasonsByBackend>>;

/** The labels for where a kind of fault works. "faults" means on both backends, and "unsupported" on neither. */
const supportLabels = ["faults", "on local", "on docker", "unsupported"] as const;

/** `local` and `docker` say why that backend does not support a fault, and are null if it does. */
function supportOf(local: string | null, docker: string | null) {
  if (local === null) return { label: docker === null ? "faults" : "on local", reason: docker };
  if (docker === null) return { label: "on docker", reason: local };
  return { label: "unsupported", reason: local === docker ? local : `on local, ${local}; on docker, ${docker}` };
}

/** Lists the kinds of faults, grouped by where they work, and by why they do not work elsewhere. */
export function faultLines(faults: FaultSupport): readonly string[] {
  const rows = Object.entries(faults).map(([kind, { local, docker }]) => ({ kind, ...supportOf(local, docker) }));
  const lines: string[] = [];

  for (const label of supportLabels) {
    const withLabel = rows.filter((row) => row.label === label);
    for (const reason of new Set(withLabel.map((row) => row.reason))) {
      const withReason = withLabel.filter((row) => row.reason === reason);
      const kinds = withReason.map((row) => row.kind).join(", ");

      if (reason === null) lines.push(...folded(`  ${label}`, kinds));
      else if (label !== "unsupported") lines.push(...folded(`  ${label}`, `${kinds} (only there: ${reason})`));
      // This label is wider than its column, so it gets a line of its own.
      else lines.push(`  ${label}`, ...folded("", `${kinds} (${reason})`));
    }
  }
  return lines;
}
