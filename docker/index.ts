// A cluster of containers. Each node has an internal network that only Toxiproxy shares. It needs a
// local Docker engine but no registry, because it builds images from this machine's programs.
//
// `prepare.sh` installs the engine and Toxiproxy on Debian. docs/docker.md shows the layout.
export { abandonedRuns, cleanDocker } from "./clean.js";
export { createDockerCluster } from "./cluster.js";
export { buildMinosImage } from "./minos-image.js";
export type { DockerClusterOptions } from "./options.js";
export { probePackets } from "./packet-probe.js";
export { probeDocker, type DockerProbe, type Finding } from "./probe.js";
