// Tells a verdict which files a run has damaged, and what the system promises then.
import type { Checker } from "../../../checker/index.js";
import type { System } from "../../../cluster/index.js";
import { fieldOf, type FaultEvent, type HistoryEvent } from "../../../history/index.js";
import { damageFile } from "../damage-file.js";
import { namesFile } from "./damager.js";

/** Whether the event is this stage of a damage to files. */
export const isDamage = (
  event: HistoryEvent,
  stage: FaultEvent["stage"],
): event is FaultEvent & { kind: "damage-file" } =>
  event.type === "fault" && event.kind === damageFile.kind && event.stage === stage;

function damagesIn(events: readonly HistoryEvent[]) {
  const ends = new Map(events.filter((one) => isDamage(one, "confirmed-off")).map((one) => [one.fault, one.evidence]));
  return events
    .filter((one) => isDamage(one, "confirmed-on"))
    .flatMap(({ fault, targets, evidence }) =>
      targets.flatMap((node) => {
        const [on = null, off = null] = [evidence, ends.get(fault) ?? null].map((all) => fieldOf(all, node));
        const [path, change] = ["path", "change"].map((name) => fieldOf(on, name));
        const start = off === null ? "unseen" : fieldOf(off, "refused") === true ? "refused" : "ready";
        if (typeof path !== "string" || typeof change !== "string") return [];
        return { fault, node, path, change, start: fieldOf(on, "was_down") === true ? "down before" : start };
      }),
    );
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
  const undamaged = dataFiles.filter((pattern) => !damages.some(({ path }) => namesFile(pattern, path)));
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
