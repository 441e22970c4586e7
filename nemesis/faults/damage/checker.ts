// Tells a verdict which files a run has damaged, and what the system promises then.
import type { Checker } from "../../../checker/index.js";
import type { System } from "../../../cluster/index.js";
import type { FaultEvent, FileDamage, HistoryEvent, NodeEvidence } from "../../../history/index.js";
import { damageFile } from "../damage-file.js";
import { matchesFile } from "./damager.js";

/** Whether the event is this stage of a damage to files. */
export const isDamage = (
  event: HistoryEvent,
  stage: FaultEvent["stage"],
): event is FaultEvent & { kind: "damage-file" } =>
  event.type === "fault" && event.kind === damageFile.kind && event.stage === stage;

/** One damaged file, and what became of the node's next start. */
interface DamagedFile {
  readonly fault: number;
  readonly node: string;
  readonly path: string;
  readonly change: string;
  readonly start: "ready" | "refused" | "down before" | "unseen";
}

function damagesIn(events: readonly HistoryEvent[]): readonly DamagedFile[] {
  const ends = events.filter((event) => isDamage(event, "confirmed-off"));
  const evidenceAtEnd = new Map(ends.map(({ fault, evidence }) => [fault, evidence]));

  const damages: DamagedFile[] = [];
  for (const { fault, targets, evidence } of events.filter((event) => isDamage(event, "confirmed-on"))) {
    for (const node of targets) {
      const damage = evidence.nodes?.[node]?.damage;
      if (damage === undefined) continue;

      const start = nextStartAfter(damage, evidenceAtEnd.get(fault)?.nodes?.[node]);
      damages.push({ fault, node, path: damage.path, change: damage.change, start });
    }
  }
  return damages;
}

function nextStartAfter(damage: FileDamage, atEnd: NodeEvidence | undefined): DamagedFile["start"] {
  if (damage.was_down) return "down before";
  if (atEnd === undefined) return "unseen";
  return atEnd.refused_damage === true ? "refused" : "ready";
}

/** Undefined for a run without confirmed damage. The other checkers judge what the damage did. */
export function damageChecker(
  { name, dataFiles = [], damagePromise }: Pick<System, "name" | "dataFiles" | "damagePromise">,
  events: readonly HistoryEvent[],
): Checker | undefined {
  const damages = damagesIn(events);
  if (damages.length === 0) return undefined;
  const count = (wanted: string): number => damages.filter(({ start }) => start === wanted).length;
  const nodes = [...new Set(damages.map(({ node }) => node))].toSorted().join(", ");
  const message = `Damaged files on ${nodes}: ${damages.length}; the node started on ${count("ready")} and refused ${count("refused")}.`;
  const undamaged = dataFiles.filter((pattern) => !damages.some(({ path }) => matchesFile(pattern, path)));
  const warnings = [
    damagePromise === undefined
      ? `files were damaged, and the description of ${name} does not say what it promises then (damagePromise)`
      : `files were damaged. The documentation says: ${damagePromise.message} (${damagePromise.source})`,
    ...(undamaged.length === 0 ? [] : [`no damage reached ${undamaged.join(", ")}`]),
    ...(count("down before") === 0 ? [] : [`${count("down before")} of the damages met a node that no longer started`]),
  ];
  const table = {
    title: message,
    columns: ["fault", "file", "damage", "next start"],
    rows: damages.map(({ fault, node, path, change, start }) => [`${fault} on ${node}`, path, change, start]),
  };
  return { name: "damaged-files", check: () => ({ valid: true, message, warnings, table }) };
}
