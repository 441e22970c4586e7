// Boots the cluster of a scripted test. Some faults need disks, helpers or proxies that must be there from the start. A run knows
// its faults beforehand, but a script does not tell. So its cluster gets all that the machine and the system allow.
import { assertCapable, BootInterrupted, capabilitiesOf, capabilityNames } from "../../cluster/index.js";
import type { CapabilityName, Cluster, ClusterOptions } from "../../cluster/index.js";
import { messageOf, unknownName, UsageError } from "../../common/index.js";

/** Full and slow disks rule out power cuts. And no part of a cluster breaks the connections of clients, which need a relay for it. */
const onlyOnRequest: readonly CapabilityName[] = ["disk-full", "disk-slow", "break-connections"];
const ofClocks: readonly CapabilityName[] = ["clock", "clock-rate"];

export interface BootSite {
  readonly system: ClusterOptions["system"];
  /** Creates a cluster that has not been booted. */
  readonly create: (prepare: readonly CapabilityName[]) => Promise<Cluster>;
  /** Boots it, and leaves nothing behind if that fails. */
  readonly boot: (cluster: Cluster) => Promise<void>;
}

/** `requested` takes the place of the default. Rejects with UsageError or ClusterError. */
export async function bootPrepared(site: BootSite, requested?: readonly CapabilityName[]): Promise<Cluster> {
  if (requested === undefined) {
    const capabilities = capabilitiesOf(await site.create([]), site.system);
    const supported = capabilityNames().filter((name) => capabilities[name].able && !onlyOnRequest.includes(name));
    return bootWithMostOf(site, supported);
  }

  const unknown = requested.find((name) => !capabilityNames().includes(name));
  if (unknown !== undefined) throw unknownName("capability", unknown, capabilityNames(), "clusterTest: prepare: ");
  if (requested.includes("power-cut") && requested.some((name) => name === "disk-full" || name === "disk-slow"))
    throw new UsageError("clusterTest: a disk that can lose power cannot be filled or slowed", "use separate tests");

  const cluster = await site.create(requested);
  assertCapable(cluster, site.system, ...requested);
  await site.boot(cluster);
  return cluster;
}

/** Only a boot shows whether a program can live with a preparation, and a test must not fail for one that it never uses. */
async function bootWithMostOf(site: BootSite, prepare: readonly CapabilityName[]): Promise<Cluster> {
  const cluster = await site.create(prepare);
  try {
    await site.boot(cluster);
    return cluster;
  } catch (error) {
    if (error instanceof BootInterrupted || prepare.length === 0) throw error;

    // A boot refuses a clock that cannot be changed with a UsageError.
    const blamesClocks = error instanceof UsageError && prepare.some((name) => ofClocks.includes(name));
    const booted = await bootWithMostOf(site, blamesClocks ? prepare.filter((name) => !ofClocks.includes(name)) : []);
    const lost = blamesClocks ? "faults of clocks" : "the faults that need a preparation";
    console.warn(
      `clusterTest goes on without ${lost}; \`prepare\` chooses them. The first boot failed: ${messageOf(error)}`,
    );
    return booted;
  }
}
