// Disks that are full or slow for a while.
//
// - `disk-full` makes writes fail for lack of space. It finds nodes that acknowledge what they could not store, or that
//   cannot recover from a half-written record. The free space of the file system confirms it.
// - `disk-slow` throttles writes, so that an fsync takes long. It finds nodes that mishandle being far behind, or that
//   answer before their data is durable. The time that a test write takes confirms it.
import { partOf, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { planOnNodes } from "./planning.js";
import { confirmAll, confirmNodes, seenAtNode, type Confirmation } from "./confirmation.js";
import { defineKind, singleNodeRoles, subjects } from "./definition.js";
import { whole } from "./fields.js";
import { onAnyDisk } from "./simulated-disks.js";

export const diskLimitFaults = [
  defineKind("disk-full", {
    description:
      "Fills the target's disk. If the node exits because of that, Minos starts it again once the disk has room. A simulated node that has met the error always restarts.",
    confirmedOn: "the file system of the node's data has less than one free page, or the simulated disk refuses writes",
    confirmedOff: "the file system has room, and the node runs and reports that it is ready",
    tests: ["full-disks"],
    needs: ["disk-full"],
    // A disk is wiped by replacing the node's container. A disk that can be filled outlives its container, and so
    // cannot be wiped.
    excludes: {
      "disk-slow": "disk-full keeps disks in memory, so the same run cannot slow them",
      "wipe-disk": "a run with disk-full cannot wipe disks",
      "member-replace": "a run with disk-full cannot give a member an empty disk",
    },
    subject: subjects.disks,
    plan: planOnNodes((nodes) => onAnyDisk(nodes, "disk-full", fillDisk(nodes))),
    draw: ({ target }) => ({ target: target(singleNodeRoles) }),
  }),
  defineKind("disk-slow", {
    fields: { rate_kb_per_s: whole(1) },
    description: "Limits how fast the target writes to its disk, so that an fsync takes long.",
    confirmedOn:
      "a test write in the node's container, which was faster before, takes at least half as long as the limit implies",
    confirmedOff: "the test write is fast again",
    needs: ["disk-slow"],
    onlySlows: true,
    subject: subjects.disks,
    plan: planOnNodes((nodes, { rate_kb_per_s }) => slowDisk(nodes, rate_kb_per_s * 1_000)),
    draw: ({ target, between }) => ({ target: target(singleNodeRoles), rate_kb_per_s: between(200, 30) }),
  }),
] as const;

function fillDisk(nodes: readonly NodeName[]): Action {
  let writesAfterError = 0;
  const withWrites = confirmNodes(nodes, {}, () => seenAtNode(true, { writes_after_error: writesAfterError }));

  return {
    begin: (cluster, control) =>
      control.aroundDiskError(async () => {
        await Promise.all(nodes.map((node) => partOf(cluster, "resources").fillDisk(node, true)));
        return true;
      }),
    async end(cluster, control) {
      writesAfterError = await control.aroundDiskError(async () => {
        await Promise.all(nodes.map((node) => partOf(cluster, "resources").fillDisk(node, false)));
        await Promise.all(nodes.map((node) => control.startIfDown(node)));
        return true;
      });
    },
    startsNodes: true,
    confirmOn: () => confirmDiskFull(nodes),
    confirmOff: () => confirmAll(confirmDiskRoom(nodes), withWrites),
  };
}

/** The allocation unit of a file system. */
const pageBytes = 4096;
/** The heal is confirmed once the disk has at least this much free space, 1 MiB. */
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
  // The test write has half a second's worth of bytes, and never less than a page.
  const bytes = Math.max(pageBytes, Math.round(bytesPerS / 2));
  const probes = { writes: { nodes, bytes } };
  // The kernel lets the first bytes through at once, so a throttled write is faster than the rate implies. A write
  // therefore counts as slow if it takes half of the implied time, which is 500 ms for each second's worth of bytes.
  const slowMs = (bytes / bytesPerS) * 500;

  /** Times a test write. `isExpected` is told whether the write is slow now, and whether it was before the fault. */
  const confirmWrites = (before: Sample, isExpected: (isSlow: boolean, wasSlow: boolean) => boolean): Confirmation =>
    confirmNodes(nodes, probes, (node, sample) => {
      const beforeMs = before.writes?.get(node)?.tookMs;
      const tookMs = sample.writes?.get(node)?.tookMs;
      const extra = {
        bytes,
        durable_after_ms: tookMs === undefined ? null : Math.round(tookMs),
        before_ms: beforeMs === undefined ? null : Math.round(beforeMs),
      };
      if (tookMs === undefined || beforeMs === undefined) return seenAtNode(false, { extra });
      return seenAtNode(isExpected(tookMs >= slowMs, beforeMs >= slowMs), { extra });
    });

  return {
    begin: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").slowDisk(node, bytesPerS))),
    end: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "resources").slowDisk(node, null))),
    probesBefore: probes,
    confirmOn: ({ last }) => confirmWrites(last, (isSlow, wasSlow) => isSlow && !wasSlow),
    confirmOff: ({ last }) => confirmWrites(last, (isSlow) => !isSlow),
  };
}
