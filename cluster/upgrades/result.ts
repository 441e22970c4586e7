// Tells a verdict which versions the nodes ran. Unless each node took each step, the run is unknown.
import type { Result } from "../../checker/index.js";
import type { NodeName } from "../names.js";
import type { UpgradeStep } from "./contract.js";

interface Progress {
  readonly steps: readonly UpgradeStep[];
  readonly completed: number;
  /** The last step in which each node was started. */
  readonly given: ReadonlyMap<NodeName, UpgradeStep>;
  /** The versions that each node has named, in order. */
  readonly seen: ReadonlyMap<NodeName, readonly string[]>;
}

export function resultOfUpgrade(progress: Progress): Result {
  const { steps, seen } = progress;
  const rows = [...seen].map(([node, versions]) => [node, versions.join(" → ")] as const);
  const detail = [...new Set(rows.map(([, path]) => path))]
    .map((path) => `${rows.flatMap(([node, own]) => (own === path ? node : [])).join(", ")}: ${path}`)
    .join("; ");
  const upgraded = [...seen.values()].filter((all) => all.length > 1 && all.at(-1) === steps.at(-1)?.version);
  const shown = {
    warnings: [...new Set(steps.flatMap(({ warning }) => warning ?? []))],
    figures: [{ name: "upgraded nodes", value: upgraded.length, detail }],
    table: { title: "Versions that the nodes ran", columns: ["node", "versions"], rows },
  };
  const reason = whyUnknown(progress);
  if (reason !== null) return { ...shown, valid: "unknown", unknown: [{ code: "vacuous", ...reason }] };
  return { ...shown, valid: true, message: `Each node took each step of the upgrade (${detail}).` };
}

function whyUnknown({ steps, completed, given, seen }: Progress) {
  const lastOf = (node: NodeName) => seen.get(node)?.at(-1);
  for (const [node, { version }] of given)
    if (lastOf(node) !== version)
      return {
        cause: "old-version",
        message: `${node} was started in ${version}, but its last known version is ${lastOf(node)}`,
      } as const;
  const due = steps[completed]?.version;
  if (due === undefined) return null;
  const behind = [...seen.keys()].filter((node) => lastOf(node) !== due);
  if (behind.length === 0)
    return {
      cause: "fault-not-ended",
      message: `all nodes run ${due}, but the system did not complete that step`,
    } as const;
  return {
    cause: "fault-not-begun",
    message: `${behind.join(", ")} never ran ${due}`,
    advice: "give each node a fault upgrade-node for each step, or use --nemesis upgrade",
  } as const;
}
