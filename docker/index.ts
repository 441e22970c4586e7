// The backend `docker`: a cluster of containers, in which each node has an internal network that only Toxiproxy shares.
// The backend needs a local Docker engine but no registry, because it builds images from this machine's programs.
//
// `prepare.sh` installs the engine and Toxiproxy on Debian. README.md shows the layout of the networks.
export { abandonedRuns, cleanDocker } from "./clean.js";
export { createDockerCluster } from "./cluster.js";
export type { DockerClusterOptions } from "./options.js";
export { probePackets } from "./packet-probe.js";
export { findingOf, probeDocker, probeEngine, type Finding } from "./probe.js";

// What `docker/compose/` builds on.
export { packArchive, readArchive, unpackArchive, type ArchiveEntry } from "./archive.js";
export { lendBootRights } from "./boot-rights.js";
export { bootReportsInside, bootVolumes, enterBoot, joinBoot } from "./container-machines.js";
export { ContainerNode, type ContainerNodeOptions } from "./container-node.js";
export {
  callEngine,
  connectEngine,
  EngineError,
  engineVariables,
  inspectContainer,
  readEngine,
  startTimeout,
} from "./engine.js";
export { endsContainer, EngineEvents, type ContainerEvent } from "./events.js";
export { effectiveCommand } from "./interceptor.js";
export { startHelper, type RunInEngine } from "./helper-container.js";
export { leaseImages, leaseOf } from "./image-lease.js";
export { Images, repository } from "./images.js";
export { cachedImageLabels, imageLabelsOf, label, labelsOf, nameOf, newIdentity, type RunIdentity } from "./labels.js";
export { engineLog } from "./limits.js";
export { ContainerLog, linesBeforeExit } from "./log.js";
export { createLoopDisks } from "./loop-disks.js";
export { inFreeBlock, isOverlap } from "./networks.js";
export { packetToolFiles } from "./packet-rules.js";
export { removeCluster } from "./remove.js";
export { runCommandInside, startInside, startInteractive } from "./run-inside.js";
export { formatAddress, formatSubnet, parseSubnet } from "./subnets.js";
export { volumeOf } from "./volumes.js";
export { NodeDisk } from "./node-disk.js";
