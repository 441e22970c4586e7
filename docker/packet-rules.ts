// Implements the fault `packet-loss` for the backend `docker`. A proxy sees only the bytes of a TCP stream, so packets
// must be dropped below it, by iptables. A sidecar container adds the rules in Toxiproxy's network namespace, where an
// address and a port identify each link. The rules of this machine are never touched.
//
// Each link gets a chain that counts its packets and drops some at random. Two rules lead the packets of the link a>b
// into that chain. One matches the packets that a sends on connections that a has opened to b. The other matches the
// packets that Toxiproxy sends to b on connections that b has opened to a, which carry the answers of a. Both rules
// also match packets that only acknowledge.
import { existsSync } from "node:fs";
import { join } from "node:path";
import type Docker from "dockerode";
import { scriptText } from "../common/index.js";
import {
  ClusterError,
  findProgram,
  linkName,
  requireBooted,
  oneAtATime,
  type CapabilityName,
  type DirectedLink,
  type PacketCounts,
  type Packets,
} from "../cluster/index.js";
import { messageOf } from "./engine.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
import type { Images } from "./images.js";
import { maxPeerPorts, nodeLayout, type ClusterLayout, type NodeLayout } from "./layout.js";
import { runInside } from "./run-inside.js";

/** An iptables command for scripts/run-commands.cjs. */
interface Command {
  readonly args: readonly string[];
  /** Whether the command must succeed. */
  readonly must: boolean;
}
/** The start of each command. `-w 5` waits up to 5 seconds for the lock of iptables. */
const iptables = ["iptables-nft", "-w", "5", "-t", "mangle"];
const required = (...args: readonly string[]): Command => ({ args: [...iptables, ...args], must: true });
const optional = (...args: readonly string[]): Command => ({ args: [...iptables, ...args], must: false });

/** What the rules can do. A run that needs one of these capabilities gets the sidecar. */
export const capabilitiesOfPacketRules: readonly CapabilityName[] = ["packet-loss"];

/** The part `packets` of a cluster. The part exists before the boot, and the rules only after it. */
export const packetsOf = (rules: () => PacketRules): Packets => ({
  drop: async (links, percent) => rules().drop(links, percent),
  observe: () => rules().counts(),
});

export interface PacketRulesOptions extends RunInEngine {
  readonly layout: ClusterLayout;
  readonly images: Images;
  /** The container whose network namespace gets the rules. */
  readonly proxy: Docker.Container;
}

export class PacketRules {
  /** The links that have rules, by name. */
  readonly #activeLinks = new Map<string, DirectedLink>();
  #sidecar: Docker.Container | null = null;
  /** Lets only one change of the rules run at a time. */
  readonly #exclusively = oneAtATime();

  constructor(private readonly options: PacketRulesOptions) {}

  /** Starts the sidecar. Rejects with the kernel's message if it refuses a test rule. */
  async start(): Promise<void> {
    const { images, proxy } = this.options;
    this.#sidecar = await startHelper(this.options, {
      role: "packets",
      image: await images.fromHost("packets", packetToolFiles()),
      network: `container:${proxy.id}`,
      memoryMb: 256,
      changesNetwork: true,
    });

    try {
      // Create a chain with a rule that drops half, and then flush and delete the chain. No packet is led into it.
      await this.#run([required("-N", "minos-try"), required(...dropRule("minos-try", 50))]);
      await this.#run([required("-F", "minos-try"), required("-X", "minos-try")]);
    } catch (error) {
      throw new ClusterError(
        `the kernel on which Docker runs refuses an iptables rule that drops packets at random: ${messageOf(error)}`,
        "leave the fault packet-loss out of --nemesis",
      );
    }
  }

  /** Makes the links drop this percentage of their packets, in place of any earlier one. Null removes their rules. */
  drop(links: readonly DirectedLink[], percent: number | null): Promise<void> {
    return this.#exclusively(async () => {
      const active = links.filter((link) => this.#activeLinks.has(linkName(link)));
      if (active.length > 0) {
        // `-nvxL` lists all rules with exact counters. A chain that is still listed has not been removed.
        const listing = await this.#run([...active.flatMap((link) => this.#commandsToRemove(link)), required("-nvxL")]);
        const remaining = active.filter((link) => listing.includes(`Chain ${chainOf(link)} `));
        for (const link of active) if (!remaining.includes(link)) this.#activeLinks.delete(linkName(link));
        if (remaining.length > 0)
          throw new ClusterError(
            `the iptables rules that drop packets on ${remaining.map(linkName).join(", ")} could not be removed`,
          );
      }

      if (percent === null) return;
      for (const link of links) this.#activeLinks.set(linkName(link), link);
      await this.#run(links.flatMap((link) => this.#commandsToAdd(link, percent)));
    });
  }

  /** Takes all rules away. */
  healAll(): Promise<void> {
    return this.drop([...this.#activeLinks.values()], null);
  }

  /** Reads the rules' counters for the links that have rules. */
  counts(): Promise<readonly PacketCounts[]> {
    return this.#exclusively(async () => {
      if (this.#activeLinks.size === 0) return [];
      const listing = await this.#run([required("-nvxL")]);

      const counts: PacketCounts[] = [];
      for (const link of this.#activeLinks.values()) {
        const counted = countsOf(listing, link);
        if (counted !== null) counts.push({ link, ...counted });
      }
      return counts;
    });
  }

  /** Returns the commands that create a chain (`-N`), fill it (`-A`), and insert (`-I`) the rules that lead to it. */
  #commandsToAdd(link: DirectedLink, percent: number): readonly Command[] {
    const chain = chainOf(link);
    return [
      required("-N", chain),
      // A rule without a target only counts the packets that are offered.
      required("-A", chain),
      required(...dropRule(chain, percent)),
      ...this.#jumpRules(link).map(([hook, ...rule]) => required("-I", hook, ...rule, "-j", chain)),
    ];
  }

  /**
   * Returns the commands that delete (`-D`) the rules that lead to a link's chain, and then flush (`-F`) and delete
   * (`-X`) the chain. Each may fail, because an earlier failure may have left only some of the rules in place.
   */
  #commandsToRemove(link: DirectedLink): readonly Command[] {
    const chain = chainOf(link);
    return [
      ...this.#jumpRules(link).map(([hook, ...rule]) => optional("-D", hook, ...rule, "-j", chain)),
      optional("-F", chain),
      optional("-X", chain),
    ];
  }

  /**
   * Returns the two rules that match a link's packets. The first word of each is the built-in chain of iptables into
   * which the rule is inserted, and the rest are its conditions.
   */
  #jumpRules({ from, to }: DirectedLink): readonly (readonly [where: "INPUT" | "OUTPUT", ...string[]])[] {
    const { layout } = this.options;
    const sender = nodeLayout(layout, from);
    const receiver = nodeLayout(layout, to);
    const portsOf = ({ linkPort }: NodeLayout): string => `${linkPort}:${linkPort + maxPeerPorts - 1}`;
    const tcp = ["-p", "tcp"];
    return [
      ["INPUT", "-s", sender.nodeAddress, ...tcp, "--dport", portsOf(receiver)],
      ["OUTPUT", "-d", receiver.nodeAddress, ...tcp, "--sport", portsOf(sender)],
    ];
  }

  /** Runs commands in order until a required one fails. Returns the output of the last. */
  async #run(commands: readonly Command[]): Promise<string> {
    const sidecar = requireBooted(this.#sidecar, "rules for packets");
    const script = [scriptText("docker/scripts/run-commands.cjs"), JSON.stringify(commands)] as const;
    return runInside(this.options.docker, sidecar, script, "change the packet rules");
  }
}

/**
 * The iptables target that loses packets silently: a queue that no program reads.
 * With the target DROP, the sender of an outgoing packet would get an error, and resend at once.
 */
export const silentDropTarget = ["NFQUEUE", "--queue-num", "65535"] as const;

const chainOf = ({ from, to }: DirectedLink): string => `minos-${from}-${to}`;

/** Returns the arguments that append a rule to the chain, which drops this percentage of its packets at random. */
const dropRule = (chain: string, percent: number): readonly string[] => {
  const share = (percent / 100).toFixed(6);
  // At 100 %, the target DROP is used, with which the sender of an outgoing packet gets an error. After a silent loss
  // of all packets, TCP would back off for about as long as the loss has lasted, and the healed link would still look
  // cut.
  const target = percent >= 100 ? ["DROP"] : silentDropTarget;
  return ["-A", chain, "-m", "statistic", "--mode", "random", "--probability", share, "-j", ...target];
};

/** Finds a link's chain in the listing of iptables. Its first rule counts offered packets, its second dropped ones. */
export function countsOf(listing: string, link: DirectedLink): Omit<PacketCounts, "link"> | null {
  const lines = listing.split("\n");
  const start = lines.findIndex((line) => line.startsWith(`Chain ${chainOf(link)} `));
  if (start < 0) return null;

  // The chain's title and a line of column names come before its rules. A rule begins with its count of packets.
  const [offered, dropped] = lines.slice(start + 2, start + 4).map((line) => /^\s*(\d+)\s/.exec(line)?.[1]);
  if (offered === undefined || dropped === undefined) return null;
  return { offeredPackets: Number(offered), droppedPackets: Number(dropped) };
}

const basicPlugins = ["standard", "tcp", "udp", "statistic", "NFQUEUE", "DNAT"].map((name) => `libxt_${name}.so`);
const pluginFolders = ["/usr/lib/x86_64-linux-gnu/xtables", "/usr/lib/aarch64-linux-gnu/xtables", "/usr/lib64/xtables"];

/** Lists the files of this machine's iptables, with any further plugins. Throws ClusterError if they are missing. */
export function packetToolFiles(furtherPlugins: readonly string[] = []): readonly string[] {
  const pluginNames = [...basicPlugins, ...furtherPlugins];
  const name = "iptables-nft";
  if (findProgram(name) === null)
    throw new ClusterError(`there is no ${name} on this machine; install the package iptables`);
  // iptables loads these plugins at run time, so `ldd` does not show them, and they must be listed here.
  const plugins = pluginFolders.map((folder) => pluginNames.map((match) => join(folder, match)));
  const found = plugins.find((paths) => paths.every((path) => existsSync(path)));
  if (found !== undefined) return [name, ...found];
  throw new ClusterError(`the iptables plugins ${pluginNames.join(", ")} were not found; install the package iptables`);
}
