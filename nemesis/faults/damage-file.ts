// Damages a file of a stopped node, and starts the node on it (docs/durability.md).
import * as v from "valibot";
import { allOrFirstError, type Random } from "../../common/index.js";
import { partOf, type Cluster, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Damage } from "./damage/damager.js";
import type { NodeControl } from "./node-control.js";
import { planOnNodes } from "./planning.js";
import { problemsUnlessThreeMembers } from "./view.js";
import { confirmNodes, seenAtNode } from "./confirmation.js";
import { point } from "./crash-point.js";
import { defineKind } from "./definition.js";
import { flag, name, oneOf, optional, whole } from "./fields.js";
import { endsWithRestart, confirmRestarted } from "./processes.js";
import type { NodeEvidence } from "../../history/index.js";

export const pieceDamageModes = ["flip", "zero", "truncate", "swap"] as const;
export const damageModes = [...pieceDamageModes, "remove"] as const;
export type DamageMode = (typeof damageModes)[number];

const sectorBytes = 512;

const filePattern = v.pipe(
  name,
  // No part of the path is empty, "." or "..".
  v.regex(/^(?!(?:.*\/)?\.{0,2}(?:\/|$))/, 'expected a path below the data directory, such as "wal/*.log"'),
);

const fields = {
  how: v.pipe(oneOf(damageModes), v.description("Flips a bit, zeroes or swaps pieces, truncates, or removes the file.")),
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
  `${how}${how === "remove" ? "" : " in"} ${file}`;

export const damageFile = defineKind("damage-file", {
  fields,
  ...endsWithRestart,
  tests: ["damaged-disks"],
  description:
    "Stops the target, damages or removes one of its files, and starts it again. It may refuse to serve from then on. See [damaged files](durability.md#damaged-files).",
  confirmedOn: "the process has exited, and the changed bytes were read back from the file",
  confirmedOff: "a new process is ready, has ended, or has had its time",
  title: (spec) => `damage-file: ${describeDamage(spec)}`,
  begins: (spec, targets) => `Stopped and damaged (${describeDamage(spec)}): ${targets.slice(0, 4).join(", ")}`,
  countsAs: ({ stop = "kill" }) => ["damage-file", stop],
  needs: ["damage-file", "kill"],
  needsOf: (spec) => [
    "damage-file",
    spec.stop ?? "kill",
    ...(spec.file === undefined && spec.point !== undefined ? (["crash-points"] as const) : []),
  ],
  problems: (_, limits) => problemsUnlessThreeMembers(limits, "only a minority is damaged"),
  // Always the same member, so that the damaged nodes stay a minority.
  draw: ({ members, random }) => ({
    target: { by: "name", nodes: members.slice(-1) },
    how: random.pick(pieceDamageModes),
    undo: true,
  }),
  onlyByName: true,
  plan(spec, nodes, view, random) {
    // The action revives a node that has ended on earlier damage.
    const revived = nodes.filter((node) => spec.undo && view.lost?.has(node) && view.processes.get(node) === "exited");
    const processes = new Map([...view.processes, ...revived.map((node) => [node, "running"] as const)]);
    return planOnNodes(() => damage(nodes, spec, random))(spec, nodes, { ...view, processes });
  },
});

function patternsOf({ file, point: at }: DamageSpec, cluster: Cluster, control: NodeControl): readonly string[] {
  if (file !== undefined) return [file];
  return at === undefined ? (partOf(cluster, "disks").dataFiles() ?? ["*"]) : control.points.filesAt(at);
}

/** A damaged node may end by itself at any moment, or ignore its stop signal. */
async function stopAnyhow(node: NodeName, how: DamageSpec["stop"], control: NodeControl): Promise<void> {
  try {
    await control.stopAndWait(node, how ?? "kill");
  } catch {
    if (!(await control.hasExited(node))) await control.stopAndWait(node, "kill");
  }
}

async function revive(node: NodeName, control: NodeControl): Promise<void> {
  await control.files.undo(node);
  await control.startIfDown(node);
}

function damage(nodes: readonly NodeName[], spec: DamageSpec, random: Random): Action {
  const done = new Map<NodeName, Damage>();
  const refused = new Set<NodeName>();
  const broken = new Set<NodeName>();
  async function begin(node: NodeName, cluster: Cluster, control: NodeControl): Promise<void> {
    if (spec.undo === true && (await control.hasExited(node))) {
      await revive(node, control);
      if (!(await control.waitUntilReady(node))) broken.add(node);
    }
    partOf(cluster, "disks").keepCache?.(node);
    await stopAnyhow(node, spec.stop, control);
    const way = { how: spec.how, bytes: spec.bytes ?? sectorBytes, bits: spec.bits ?? 1 };
    done.set(node, await control.files.damage(node, patternsOf(spec, cluster, control), way, random.fork(node)));
    control.damaged.set(node, "damage-file");
  }
  async function end(node: NodeName, control: NodeControl): Promise<void> {
    await control.startIfDown(node);
    if (spec.undo !== true || !done.has(node) || (await control.waitUntilReady(node))) return;
    refused.add(node);
    await stopAnyhow(node, "kill", control);
    await revive(node, control);
  }
  return {
    begin: (cluster, control) => allOrFirstError(nodes.map((node) => begin(node, cluster, control))),
    end: (_, control) => allOrFirstError(nodes.map((node) => end(node, control))),
    chosen() {
      const [file, ...others] = new Set([...done.values()].map(({ pattern }) => pattern));
      return file === undefined || others.length > 0 ? {} : { file };
    },
    startsNodes: true,
    hasSteps: true,
    harmsDisks: true,
    // An exited process does not prove the damage. Only the call reads the file back.
    callMustSucceed: true,
    confirmOn: () =>
      confirmNodes(nodes, { processes: nodes }, (node, { processes }) => {
        const { state = "unseen" } = processes.get(node) ?? {};
        const damage = done.get(node);
        if (damage === undefined) return seenAtNode(state === "exited", { state });

        const { path, change, pattern } = damage;
        return seenAtNode(state === "exited", {
          state,
          damage: { path, change, was_down: broken.has(node) },
          extra: { pattern },
        });
      }),
    confirmOff: ({ last }) =>
      confirmRestarted(nodes, last, (node, isReady): NodeEvidence => ({
        refused_damage: refused.has(node) || !isReady,
      })),
  };
}
