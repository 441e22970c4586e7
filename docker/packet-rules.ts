// Drops packets of directed links below TCP. A privileged sidecar adds filter rules in Toxiproxy's
// network namespace only. There, address and port identify each link.
//
// The link a>b needs two rules. One matches packets from a to b's port. The other matches packets
// to b from a's port, on connections that b opened. Both also drop acknowledgements.
import { existsSync } from "node:fs";
import { join } from "node:path";
import type Docker from "dockerode";
import { scriptText } from "../common/index.js";
import {
  ClusterError,
  findProgram,
  linkName,
  made,
  oneAtATime,
  type DirectedLink,
  type PacketCounts,
} from "../cluster/index.js";
import { messageOf } from "./engine.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
import type { Images } from "./images.js";
import { maxPeerPorts, nodeLayout, type ClusterLayout, type NodeLayout } from "./layout.js";
import { runInside } from "./run-inside.js";

/** A command that changes or lists something, and whether it matters that it succeeds. */
interface Change {
  readonly args: readonly string[];
  readonly must: boolean;
}
const filter = ["iptables-nft", "-w", "5", "-t", "mangle"];
const must = (...args: readonly string[]): Change => ({ args: [...filter, ...args], must: true });
const may = (...args: readonly string[]): Change => ({ args: [...filter, ...args], must: false });

export interface PacketRulesOptions extends RunInEngine {
  readonly layout: ClusterLayout;
  readonly images: Images;
  /** The container whose network namespace gets the rules. */
  readonly proxy: Docker.Container;
}

export class PacketRules {
  /** The links that drop packets. */
  readonly #on = new Map<string, DirectedLink>();
  #sidecar: Docker.Container | null = null;
  /** One change of the tables at a time. */
  readonly #inTurn = oneAtATime();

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
      await this.#change([must("-N", "minos-try"), must(...dropping("minos-try", 50))]);
      await this.#change([must("-F", "minos-try"), must("-X", "minos-try")]);
    } catch (error) {
      throw new ClusterError(
        `this engine's kernel takes no rule that drops packets at random: ${messageOf(error)}`,
        "leave packet-loss out",
      );
    }
  }

  /** `percent`: null takes the rules away again. */
  drop(links: readonly DirectedLink[], percent: number | null): Promise<void> {
    return this.#inTurn(async () => {
      const ruled = links.filter((link) => this.#on.has(linkName(link)));
      if (ruled.length > 0) {
        const listed = await this.#change([...ruled.flatMap((link) => this.#removing(link)), must("-nvxL")]);
        const left = ruled.filter((link) => listed.includes(`Chain ${chainOf(link)} `));
        for (const link of ruled) if (!left.includes(link)) this.#on.delete(linkName(link));
        if (left.length > 0)
          throw new ClusterError(`the rules of ${left.map(linkName).join(", ")} could not be taken away`);
      }
      if (percent === null) return;
      for (const link of links) this.#on.set(linkName(link), link);
      await this.#change(links.flatMap((link) => this.#adding(link, percent)));
    });
  }

  /** Takes all rules away. */
  healAll(): Promise<void> {
    return this.drop([...this.#on.values()], null);
  }

  /** Reads the rules' counters for the links that have rules. */
  counts(): Promise<readonly PacketCounts[]> {
    return this.#inTurn(async () => {
      if (this.#on.size === 0) return [];
      const listed = await this.#change([must("-nvxL")]);
      return [...this.#on.values()].flatMap((link) => {
        const counted = countsOf(listed, link);
        return counted === null ? [] : [{ link, ...counted }];
      });
    });
  }

  #adding(link: DirectedLink, percent: number): readonly Change[] {
    const chain = chainOf(link);
    return [
      must("-N", chain),
      // This rule only counts.
      must("-A", chain),
      must(...dropping(chain, percent)),
      ...this.#rules(link).map(([where, ...rule]) => must("-I", where, ...rule, "-j", chain)),
    ];
  }

  /** These commands may fail, because a failed change may have added only some rules. */
  #removing(link: DirectedLink): readonly Change[] {
    const chain = chainOf(link);
    return [
      ...this.#rules(link).map(([where, ...rule]) => may("-D", where, ...rule, "-j", chain)),
      may("-F", chain),
      may("-X", chain),
    ];
  }

  #rules({ from, to }: DirectedLink): readonly (readonly [where: "INPUT" | "OUTPUT", ...string[]])[] {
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
  async #change(changes: readonly Change[]): Promise<string> {
    const sidecar = made(this.#sidecar, "rules for packets");
    const script = [scriptText("docker/scripts/run-commands.cjs"), JSON.stringify(changes)] as const;
    return runInside(this.options.docker, sidecar, script, "change the packet rules");
  }
}

/**
 * The target that loses packets silently: a queue without a reader.
 * With DROP, the sender of an outgoing packet gets an error and resends at once.
 */
export const silentDropTarget = ["NFQUEUE", "--queue-num", "65535"] as const;

const chainOf = ({ from, to }: DirectedLink): string => `minos-${from}-${to}`;

const dropping = (chain: string, percent: number): readonly string[] => {
  const share = (percent / 100).toFixed(6);
  // At 100 %, let the sender know. After silent loss, TCP backs off as long as the loss lasted, and
  // the healed link would look cut.
  const target = percent >= 100 ? ["DROP"] : silentDropTarget;
  return ["-A", chain, "-m", "statistic", "--mode", "random", "--probability", share, "-j", ...target];
};

/** Parses a link's chain: its first rule counts offered packets, its second dropped ones. */
export function countsOf(listed: string, link: DirectedLink): Omit<PacketCounts, "link"> | null {
  const lines = listed.split("\n");
  const at = lines.findIndex((line) => line.startsWith(`Chain ${chainOf(link)} `));
  if (at < 0) return null;
  const [offered, dropped] = lines.slice(at + 2, at + 4).map((line) => /^\s*(\d+)\s/.exec(line)?.[1]);
  if (offered === undefined || dropped === undefined) return null;
  return { offeredPackets: Number(offered), droppedPackets: Number(dropped) };
}

const matches = ["standard", "tcp", "udp", "statistic", "NFQUEUE", "DNAT"].map((name) => `libxt_${name}.so`);
const matchFolders = ["/usr/lib/x86_64-linux-gnu/xtables", "/usr/lib/aarch64-linux-gnu/xtables", "/usr/lib64/xtables"];

/** This machine's packet filter, which is never run outside a container. */
export function packetToolFiles(): readonly string[] {
  const name = "iptables-nft";
  if (findProgram(name) === null) throw new ClusterError(`there is no ${name} on this machine (package iptables)`);
  // The plugins that the packet filter loads at run time. `ldd` does not show them.
  const plugins = matchFolders.map((folder) => matches.map((match) => join(folder, match)));
  const found = plugins.find((paths) => paths.every((path) => existsSync(path)));
  if (found !== undefined) return [name, ...found];
  throw new ClusterError(`${matches.join(", ")} of the packet filter were not found (package iptables)`);
}
