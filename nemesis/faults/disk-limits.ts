// Disks that are full or slow for a while. The free space of the file system and the time that a
// write takes confirm them.
import { partOf, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, seenAtNode, type Confirmation } from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { whole } from "./fields.js";

export const diskLimitFaults = [
  defineKind("disk-full", {
    description:
      "Fills the target's disk. Nodes that end because of this start again afterwards, when the disk has room.",
    confirmedOn: "the file system of the node's data has less than one free page",
    confirmedOff: "the file system has room, and the node runs and reports that it is ready",
    tests: ["full-disks"],
    needs: ["disk-full"],
    // Such a disk outlives its container, but wiping needs a new container.
    excludes: {
      "disk-slow": "disk-full keeps disks in memory, so the same run cannot slow them",
      "wipe-disk": "a run with disk-full cannot wipe disks",
    },
    plan: planOnNodes((nodes) => fillDisk(nodes)),
    draw: ({ target }) => ({ target: target(singleNodeRoles) }),
  }),
  defineKind("disk-slow", {
    fields: { rate_kb_per_s: whole(1) },
    description: "Limits how fast the target writes to its disk, so that an fsync takes long.",
    confirmedOn:
      "a test write in the node's container takes at least half as long as the rate implies, and took less before",
    confirmedOff: "the same write takes less than that",
    needs: ["disk-slow"],
    plan: planOnNodes((nodes, { rate_kb_per_s }) => slowDisk(nodes, rate_kb_per_s * 1_000)),
    draw: ({ target, between }) => ({ target: target(singleNodeRoles), rate_kb_per_s: between(200, 30) }),
  }),
] as const;

const fillDisk = (nodes: readonly NodeName[]): Action => ({
  begin: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").fillDisk(node, true))),
  end: (cluster, control) =>
    Promise.all(
      nodes.map(async (node) => {
        await partOf(cluster, "resources").fillDisk(node, false);
        await control.startIfDown(node);
      }),
    ),
  startsNodes: true,
  confirmOn: () => confirmDiskFull(nodes),
  confirmOff: () => confirmDiskRoom(nodes),
});

/** The allocation unit of a file system. */
const pageBytes = 4096;
/** Free space that confirms the heal. */
const roomBytes = 1 << 20;

const confirmDiskFull = (nodes: readonly NodeName[]): Confirmation =>
  confirmNodes(nodes, { disks: nodes }, (node, sample) => {
    const space = sample.disks?.get(node);
    const extra = { free_bytes: space?.freeBytes ?? null, of_bytes: space?.totalBytes ?? null };
    return seenAtNode(space !== undefined && space.freeBytes < pageBytes, { extra });
  });

const confirmDiskRoom = (nodes: readonly NodeName[]): Confirmation =>
  confirmNodes(nodes, { disks: nodes, processes: nodes, ready: nodes }, (node, sample) => {
    const freeBytes = sample.disks?.get(node)?.freeBytes ?? null;
    const state = sample.processes.get(node)?.state ?? "unseen";
    const ready = sample.ready.get(node) ?? false;
    const confirmed = freeBytes !== null && freeBytes >= roomBytes && state === "running" && ready;
    return seenAtNode(confirmed, { state, extra: { free_bytes: freeBytes, ready } });
  });

function slowDisk(nodes: readonly NodeName[], bytesPerS: number): Action {
  // Half a second's worth, and never less than a page.
  const bytes = Math.max(pageBytes, Math.round(bytesPerS / 2));
  const probes = { writes: { nodes, bytes } };
  // Half of what the rate implies: the kernel lets the first bytes of an interval through at once.
  const slowMs = (bytes / bytesPerS) * 500;
  /** Times a probe write. `fits` gets whether it is slow now, and whether it was before. */
  const confirmWrites = (before: Sample, fits: (is: boolean, was: boolean) => boolean): Confirmation =>
    confirmNodes(nodes, probes, (node, sample) => {
      const was = before.writes?.get(node);
      const is = sample.writes?.get(node);
      const extra = {
        bytes,
        durable_after_ms: is === undefined ? null : Math.round(is.tookMs),
        before_ms: was === undefined ? null : Math.round(was.tookMs),
      };
      const confirmed = is !== undefined && was !== undefined && fits(is.tookMs >= slowMs, was.tookMs >= slowMs);
      return seenAtNode(confirmed, { extra });
    });
  return {
    begin: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").slowDisk(node, bytesPerS))),
    end: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").slowDisk(node, null))),
    probesBefore: probes,
    confirmOn: ({ last }) => confirmWrites(last, (isSlow, wasSlow) => isSlow && !wasSlow),
    confirmOff: ({ last }) => confirmWrites(last, (isSlow) => !isSlow),
  };
}
