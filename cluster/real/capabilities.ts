// The capabilities (../capabilities.ts) that several backends of real nodes share. Each backend makes its own list from
// these, and `unsupported.ts` says when the machine or the system takes one away.
import type { CapabilityName } from "../capabilities.js";

/** What Minos can do to real nodes wherever they run. */
export const capabilitiesOfRealNodes: readonly CapabilityName[] = [
  "kill",
  "terminate",
  "pause",
  "pause-program",
  "cut-reset",
  "cut-drop",
  "cut-stall",
  "shape-latency",
  "admin-actions",
];

/** What Minos can do as well if it starts the nodes on this machine, and so controls their programs and their disks. */
export const capabilitiesOfStartedNodes: readonly CapabilityName[] = [
  ...capabilitiesOfRealNodes,
  "late-messages",
  "clock",
  "clock-rate",
  "crash-points",
  "hold-syncs",
  "hold-threads",
  "damage-file",
  "power-cut",
  "disk-hang",
  "upgrade",
  "change-members",
  "spare-nodes",
  "lone-member",
];

/** What Minos can do as well if a `System` describes each node's launch, and a proxy carries each link. */
export const capabilitiesOfProxiedNodes: readonly CapabilityName[] = [
  ...capabilitiesOfStartedNodes,
  "shape-bandwidth",
  "shape-slicing",
  "shape-limit-data",
  "shape-reset",
  "shape-slow-close",
  "wipe-disk",
  "replace-member",
];
