// The fault that only a simulated disk has. It finds nodes that acknowledge a write although it has not become durable.
import { defineKind, planOnNodes, setDiskFault, subjects } from "../../../nemesis/index.js";

export const failFsync = defineKind("fail-fsync", {
  description:
    "Makes the next fsync of the target's simulated disk fail. A node that has met the error restarts afterwards.",
  confirmedOn: "the simulated disk has the fault",
  confirmedOff: "the disk no longer has the fault, and the node runs",
  needs: ["simulated-disk"],
  subject: subjects.disks,
  plan: planOnNodes((nodes) => setDiskFault(nodes, "fail-fsync")),
});
