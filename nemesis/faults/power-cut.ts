// The faults `power-cut` and `unsynced-names` make a node lose what it has not synced to its disk.
//
// After a kill, the operating system still writes out all that the process has handed to it, so a missing fsync goes
// unnoticed. A power cut kills the node and also drops that data. It finds systems that acknowledge a write before it
// is durable. `unsynced-names` also takes back new file names whose folder was not synced.
//
// The cut is confirmed by a *marker*: a file that Minos writes just before the cut without syncing it, and that must
// have lost its content afterwards. With `behind_ms`, some other members are killed before the cut and the rest after
// it, so that they cannot hide the loss (`peers.ts`).
import { allOrFirstError, type Random } from "../../common/index.js";
import { partOf, unsyncedFates, type CutResult, type NodeName, type PowerCut } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { planProcessFault } from "./planning.js";
import { confirmAll, confirmGathered, confirmNodes, seenAtNode } from "./confirmation.js";
import { defineKind, listTargets, subjects } from "./definition.js";
import { flag, oneOf, optional, whole } from "./fields.js";
import { endsWithRestart, confirmRestarted, confirmStopped } from "./processes.js";
import { killAll, startUpToDateLast, peersOf, type Peers, phraseWithPeers } from "./peers.js";

/** The field `unsynced`, which a crash point with a power cut has too. */
export const unsynced = optional(
  oneOf(unsyncedFates),
  "What the power cut does to [data that is not synced](faults.md#what-a-cut-leaves). Default: `drop`.",
);

/** The name of the detail by which a power cut differs from a kill. A crash point may have it too. */
export const powerCutDetail = "power cut";
/** The upper limit of the field `behind_ms`. */
export const maxBehindMs = 3_000;

/** The kinds of fault that cannot be in one run with a power cut, and why. */
const excludes = {
  "disk-full": "the disks that power-cut needs cannot be filled, so use these faults in separate runs",
  "disk-slow": "the disks that power-cut needs cannot be slowed; use the field hang_ms of power-cut instead",
};

export const powerCut = defineKind("power-cut", {
  fields: {
    behind_ms: optional(
      whole(1, maxBehindMs),
      "Kills a minority of the group this long before, and the rest just after the cut. The rest returns last.",
    ),
    hang_ms: optional(whole(1, 2_000), "The target's disk takes no write for this long before the cut."),
    flush: optional(flag, "A control: the disk does not hang and is flushed first, so that it loses nothing."),
    unsynced,
  },
  ...endsWithRestart,
  description:
    "Kills the target, and drops all that it has not synced to its disk. When the fault ends, the node starts again. See [power cuts](faults.md#power-cuts).",
  confirmedOn:
    "the old process has exited, and a file that was written and not synced has lost its content. With `flush`, that file must have kept its content",
  title: ({ flush }) => (flush === true ? "power-cut (control)" : "power-cut"),
  begins: ({ behind_ms, flush }, targets) => {
    const event = flush === true ? "Power cut after a flush" : "Power cut";
    const kills = behind_ms === undefined ? "" : ", and kills around it";
    return `${event}${kills}: ${listTargets(targets)}`;
  },
  countsAs: ({ flush }) => [flush === true ? "kill" : "power-cut"],
  tests: ["recovery-from-disk", "missing-fsyncs", "torn-writes"],
  needs: ["power-cut"],
  needsOf: ({ hang_ms }) => (hang_ms === undefined ? ["power-cut"] : ["power-cut", "disk-hang"]),
  excludes,
  phrase(faults, parts) {
    const afterFlush = faults.every(({ flush }) => flush === true) ? " after a flush" : "";
    return phraseWithPeers(faults, parts, (victims) => `cut the power of ${victims}${afterFlush}`);
  },
  strikesLater: true,
  subject: subjects.disks,
  endsWithoutLoad: () => true,
  plan(fault, targeted, view, random) {
    const { behind_ms: behindMs = 0, hang_ms: hangMs = 0, flush = false } = fault;
    const peers = peersOf(behindMs === 0 ? [] : targeted, view, random);
    const cut = { hangMs, flush, unsynced: fault.unsynced ?? "drop", seed: seedOfCut(random) };
    const nodes = [...targeted, ...peers.behind, ...peers.upToDate];
    return planProcessFault(nodes, view, cutPower(targeted, peers, behindMs, cut));
  },
  beginsAfterMs: ({ behind_ms = 0, hang_ms = 0 }) => behind_ms + hang_ms,
  detailsOf({ behind_ms: behindMs, hang_ms: _hangMs, unsynced: _unsynced, flush, ...common }, targets) {
    return flush === true ? [] : [{ name: powerCutDetail, simpler: plainKill(common, behindMs, targets) }];
  },
});

/** The default of `watch_ms`: file names that were made this long before the cut may be taken back. */
const defaultWatchMs = 1_000;

export const unsyncedNames = defineKind("unsynced-names", {
  fields: {
    watch_ms: optional(
      whole(1, 5_000),
      `The names of this time before the cut may go back. Default: ${defaultWatchMs}.`,
    ),
  },
  ...endsWithRestart,
  description:
    "Cuts the target's power, and also undoes recent changes in each folder that the node has not synced. A new file vanishes, and a renamed file gets its old name back. POSIX allows that, although ext4 mostly hides it. See [unsynced names](faults.md#unsynced-names).",
  confirmedOn: "the old process has exited, and a file that was written and not synced has lost its content",
  begins: (_, targets) => `Power cut that undoes unsynced names: ${listTargets(targets)}`,
  countsAs: () => ["unsynced-names", "power-cut"],
  tests: ["unsynced-names"],
  needs: ["power-cut"],
  excludes,
  subject: subjects.disks,
  plan({ watch_ms: watchNamesMs = defaultWatchMs }, targeted, view, random) {
    const noPeers = peersOf([], view, random);
    return planProcessFault(targeted, view, cutPower(targeted, noPeers, 0, { hangMs: 0, flush: false, watchNamesMs }));
  },
  beginsAfterMs: ({ watch_ms: watchMs = defaultWatchMs }) => watchMs,
  detailsOf: ({ watch_ms: _watchMs, ...common }) => [
    { name: "unsynced names", simpler: { ...common, kind: "power-cut" } },
    { name: powerCutDetail, simpler: plainKill(common) },
  ],
});

/**
 * A kill in the place of a power cut or a crash point. `common` has the fields that every fault has, such as its target. A fault
 * with `behind_ms` has also killed the peers of its target, so the kill then names all of `targets`, the nodes that went down.
 */
export const plainKill = (common: object, behindMs?: number, targets: readonly string[] = []) => ({
  ...common,
  kind: "kill",
  ...(behindMs !== undefined && targets.length > 0 && { target: { by: "name", nodes: targets } }),
});

/**
 * The seed for what a cut leaves of the unsynced data. It is drawn from a separate generator (`fork`), so that it
 * changes no other draw of the fault.
 */
export const seedOfCut = (random: Random): number => random.fork("cut").integer(0, 2 ** 30);

/** Kills the peers that are to fall behind, waits `behindMs`, cuts the targets' power, and kills the other peers. */
function cutPower(targeted: readonly NodeName[], peers: Peers, behindMs: number, options: PowerCut): Action {
  const { behind, upToDate } = peers;
  const nodes = [...targeted, ...behind, ...upToDate];
  /** What each disk showed after the cut. */
  const results = new Map<NodeName, CutResult>();

  return {
    async begin(cluster, control) {
      await killAll(cluster, behind);
      if (behindMs > 0) await control.wait(behindMs);
      await allOrFirstError(
        targeted.map(async (node) => results.set(node, await partOf(cluster, "power").cut(node, options))),
      );
      await killAll(cluster, upToDate);
    },
    end: (_, control) => startUpToDateLast(control, targeted, peers),
    startsNodes: true,
    hasSteps: true,
    confirmOn: ({ last }) => {
      const disks = confirmNodes(targeted, {}, (node) => {
        const { marker = null, files = [] } = results.get(node) ?? {};
        return seenAtNode(marker === (options.flush ? "kept" : "lost"), { files, extra: { marker } });
      });
      const extra = { killed_before: behind, killed_after: upToDate };
      const peersKilled = confirmGathered(() => ({ confirmed: true, evidence: { extra } }));
      return confirmAll(disks, peersKilled, confirmStopped(nodes, last));
    },
    confirmOff: ({ last }) => confirmRestarted(nodes, last),
  };
}
