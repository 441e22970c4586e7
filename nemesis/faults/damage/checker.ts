// Adds a table of the damaged files to the verdict, with what the system's documentation promises for such a case.
//
// This checker never fails a run: the other checkers judge what the damage did. It tells the reader whether each node
// started on its damaged file or refused it, and which of the system's files were never damaged.
import type { Checker } from "../../../checker/index.js";
import type { System } from "../../../cluster/index.js";
import { plural } from "../../../common/index.js";
import type { FaultEvent, FileDamage, HistoryEvent, NodeEvidence } from "../../../history/index.js";
import { damageFile } from "../damage-file.js";
import { matchesFile } from "./damager.js";

/** Whether the event is this stage of a `damage-file` fault. */
export const isDamage = (
  event: HistoryEvent,
  stage: FaultEvent["stage"],
): event is FaultEvent & { kind: "damage-file" } =>
  event.type === "fault" && event.kind === damageFile.kind && event.stage === stage;

/** One damaged file, and what became of the node's next start. */
interface DamagedFile {
  /** The fault's number in the history. */
  readonly fault: number;
  readonly node: string;
  readonly path: string;
  /** What was done to the file, such as "512 bytes zeroed at byte 1024". */
  readonly change: string;
  /**
   * Whether the node got ready on the damaged file, or refused it. "down before" means that the node did not start even
   * before this damage, and "unseen" that the end of the fault was not confirmed.
   */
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

/** The checker that adds the table. Returns undefined for a run without confirmed damage. */
export function damageChecker(
  { name, dataFiles = [], damagePromise }: Pick<System, "name" | "dataFiles" | "damagePromise">,
  events: readonly HistoryEvent[],
): Checker | undefined {
  const damages = damagesIn(events);
  if (damages.length === 0) return undefined;

  const count = (outcome: DamagedFile["start"]): number => damages.filter(({ start }) => start === outcome).length;
  const nodes = [...new Set(damages.map(({ node }) => node))].toSorted().join(", ");
  const message = `Damaged files on ${nodes}: ${damages.length}; the node started on ${count("ready")} and refused ${count("refused")}.`;

  const warnings = [
    damagePromise === undefined
      ? `files were damaged, and the description of ${name} does not say in its field damagePromise what the system promises then`
      : `files were damaged. The documentation says: ${damagePromise.message} (${damagePromise.source})`,
  ];
  const undamaged = dataFiles.filter((pattern) => !damages.some(({ path }) => matchesFile(pattern, path)));
  if (undamaged.length > 0) warnings.push(`no file was damaged on ${undamaged.join(", ")}`);
  const downBefore = count("down before");
  if (downBefore > 0)
    warnings.push(`${plural(downBefore, "fault")} damaged the files of a node that was already unable to start`);

  const table = {
    title: message,
    columns: ["fault", "file", "damage", "next start"],
    rows: damages.map(({ fault, node, path, change, start }) => [`${fault} on ${node}`, path, change, start]),
  };
  return { name: "damaged-files", check: () => ({ valid: true, message, warnings, table }) };
}
