// The fault `damage-file` damages a file of a stopped node, and starts the node on it (docs/faults.md#power-cuts).
//
//   stop the target -> damage one file -> read it back -> the fault lasts -> start the target
//
// The fault stands for a disk that silently returns wrong data. It finds systems that serve such data, or pass it on to
// the intact replicas. Refusing to start is correct. With `undo`, a node that refuses gets its file back and starts
// again, so that one run can try many files. The fault is confirmed when the process has exited and the damage was read
// back. `damage/damager.ts` chooses the file and the bytes.
import * as v from "valibot";
import { partOf, type CapabilityName, type Cluster, type NodeName } from "../../cluster/index.js";
import { allOrFirstError, type Random } from "../../common/index.js";
import type { Action } from "./actions.js";
import type { Damage } from "./damage/damager.js";
import type { NodeControl } from "./node-control.js";
import { planOnNodes } from "./planning.js";
import { problemsUnlessThreeMembers } from "./view.js";
import { confirmNodes, seenAtNode } from "./confirmation.js";
import { point } from "./crash-point.js";
import { defineKind, listTargets, subjects } from "./definition.js";
import { flag, name, oneOf, optional, whole } from "./fields.js";
import { endsWithRestart, confirmRestarted } from "./processes.js";
import type { NodeEvidence } from "../../history/index.js";

/** The modes that damage a piece of a file. The only other mode removes the whole file. */
export const pieceDamageModes = ["flip", "zero", "truncate", "swap"] as const;
export const damageModes = [...pieceDamageModes, "remove"] as const;
export type DamageMode = (typeof damageModes)[number];

const sectorBytes = 512;

/** Matches a path of which no part is empty, "." or "..". */
const pathBelowFolder = /^(?!(?:.*\/)?\.{0,2}(?:\/|$))/;
const filePattern = v.pipe(
  name,
  v.regex(pathBelowFolder, 'expected a path below the data directory, such as "wal/*.log"'),
);

const fields = {
  how: v.pipe(
    oneOf(damageModes),
    v.description("Flips a bit, zeroes or swaps pieces, truncates, or removes the file."),
  ),
  file: optional(
    filePattern,
    "A pattern of paths below the data directory. Default: the system's `dataFiles`, or any file.",
  ),
  point: optional(point, "Without `file`: the files of the crash points so far that match, such as `sync *`."),
  bytes: optional(whole(1, 2 ** 20), `The largest piece of \`zero\` and \`swap\`. Default: ${sectorBytes}.`),
  bits: optional(whole(1, 1_024), "So many bits of the file `flip`, each at a place of its own. Default: 1."),
  stop: optional(oneOf(["kill", "terminate"]), "How the target stops before the damage. Default: `kill`."),
  undo: optional(flag, "If the target refuses the file, Minos takes the damage back and starts it again."),
};
type DamageSpec = v.InferOutput<v.StrictObjectSchema<typeof fields, undefined>>;

const describeDamage = ({ how, file = "a file" }: DamageSpec): string =>
  how === "remove" ? `remove ${file}` : `${how} in ${file}`;

export const damageFile = defineKind("damage-file", {
  fields,
  ...endsWithRestart,
  tests: ["damaged-disks"],
  description:
    "Stops the target, damages or removes one of its files, and starts it again. The node may refuse to serve from then on. See [damaged files](faults.md#damaged-files).",
  confirmedOn: "the process has exited, and the changed bytes were read back from the file",
  confirmedOff: "a new process is ready, has exited, or has used up its time to start",
  title: (spec) => `damage-file: ${describeDamage(spec)}`,
  begins: (spec, targets) => `Stopped and damaged (${describeDamage(spec)}): ${listTargets(targets)}`,
  countsAs: ({ stop = "kill" }) => ["damage-file", stop],
  needs: ["damage-file", "kill"],
  needsOf(spec) {
    const needs: CapabilityName[] = ["damage-file", spec.stop ?? "kill"];
    if (spec.file === undefined && spec.point !== undefined) needs.push("crash-points");
    return needs;
  },
  problems: (_, limits) => problemsUnlessThreeMembers(limits, "Minos damages only a minority of a group"),
  // Each drawn fault targets the last member, so that the damaged nodes stay a minority.
  draw: ({ members, random }) => ({
    target: { by: "name", nodes: members.slice(-1) },
    how: random.pick(pieceDamageModes),
    undo: true,
  }),
  onlyByName: true,
  subject: subjects.disks,
  damagesDisks: true,
  plan(spec, nodes, view, random) {
    // With `undo`, the action first restores the file of a node that has exited on earlier damage, and starts that
    // node. So such a node is planned as if it were running.
    const processes = new Map(view.processes);
    for (const node of nodes)
      if (spec.undo && view.lost?.has(node) && processes.get(node) === "exited") processes.set(node, "running");

    const plan = planOnNodes(() => damageFiles(nodes, spec, random));
    return plan(spec, nodes, { ...view, processes });
  },
});

/** The patterns of the files among which one is damaged. */
function patternsOf(spec: DamageSpec, cluster: Cluster, control: NodeControl): readonly string[] {
  if (spec.file !== undefined) return [spec.file];
  if (spec.point !== undefined) return control.points.filesAt(spec.point);
  return partOf(cluster, "disks").dataFiles() ?? ["*"];
}

/**
 * Stops a node whose files may be damaged already. Such a node may exit by itself at any moment, or ignore its stop
 * signal. So a failed stop is no error: if the node still runs afterwards, it is killed.
 */
async function ensureStopped(node: NodeName, stopMode: DamageSpec["stop"], control: NodeControl): Promise<void> {
  try {
    await control.stopAndWait(node, stopMode ?? "kill");
  } catch {
    if (!(await control.hasExited(node))) await control.stopAndWait(node, "kill");
  }
}

async function undoAndStart(node: NodeName, control: NodeControl): Promise<void> {
  await control.files.undo(node);
  await control.startIfDown(node);
}

/** The action that stops each node and damages one of its files, and starts the node on that file at its end. */
function damageFiles(nodes: readonly NodeName[], spec: DamageSpec, random: Random): Action {
  const damages = new Map<NodeName, Damage>();
  /** The nodes that did not get ready on their damaged file, and whose file was therefore restored. */
  const refused = new Set<NodeName>();
  /** The nodes that did not get ready even before this damage. */
  const downBefore = new Set<NodeName>();

  async function stopAndDamage(node: NodeName, cluster: Cluster, control: NodeControl): Promise<void> {
    if (spec.undo === true && (await control.hasExited(node))) {
      await undoAndStart(node, control);
      if (!(await control.waitUntilReady(node))) downBefore.add(node);
    }

    partOf(cluster, "disks").keepCache?.(node);
    await ensureStopped(node, spec.stop, control);
    const options = { how: spec.how, bytes: spec.bytes ?? sectorBytes, bits: spec.bits ?? 1 };
    damages.set(node, await control.files.damage(node, patternsOf(spec, cluster, control), options, random.fork(node)));
    control.damaged.set(node, "damage-file");
  }

  async function startOnDamage(node: NodeName, control: NodeControl): Promise<void> {
    await control.startIfDown(node);
    if (spec.undo !== true || !damages.has(node) || (await control.waitUntilReady(node))) return;

    refused.add(node);
    await ensureStopped(node, "kill", control);
    await undoAndStart(node, control);
  }

  return {
    begin: (cluster, control) => allOrFirstError(nodes.map((node) => stopAndDamage(node, cluster, control))),
    end: (_, control) => allOrFirstError(nodes.map((node) => startOnDamage(node, control))),
    chosen() {
      // The history names the pattern of the damaged file only if it is the same for all targets.
      const [file, ...others] = new Set([...damages.values()].map(({ pattern }) => pattern));
      return file === undefined || others.length > 0 ? {} : { file };
    },
    startsNodes: true,
    hasSteps: true,
    harmsDisks: true,
    // An exited process does not prove the damage. Only `begin` reads the file back, so it must have succeeded.
    callMustSucceed: true,
    confirmOn: () =>
      confirmNodes(nodes, { processes: nodes }, (node, { processes }) => {
        const { state = "unseen" } = processes.get(node) ?? {};
        const damage = damages.get(node);
        if (damage === undefined) return seenAtNode(state === "exited", { state });

        const { path, change, pattern } = damage;
        return seenAtNode(state === "exited", {
          state,
          damage: { path, change, was_down: downBefore.has(node) },
          extra: { pattern },
        });
      }),
    confirmOff: ({ last }) =>
      confirmRestarted(nodes, last, (node, isReady): NodeEvidence => ({
        refused_damage: refused.has(node) || !isReady,
      })),
  };
}
