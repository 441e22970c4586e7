// Chooses the IP addresses of a run: a "block" of 256 addresses that overlaps no network or route of this machine,
// split into subnets of 8. If two runs choose the same block, the engine refuses the second, which then tries the next
// block.
import { networkInterfaces } from "node:os";
import { readText } from "../cluster/index.js";

/** An IPv4 network. `base` is its first address as a 32-bit number, and `prefix` the length of its prefix. */
export interface Subnet {
  readonly base: number;
  readonly prefix: number;
}

/** The addresses from which runs take their blocks: 10.208.0.0/12, which others rarely use. It has 4096 blocks. */
export const addressPool: Subnet = { base: (10 * 256 + 208) * 256 * 256, prefix: 12 };
const blockPrefix = 24;
const subnetPrefix = 29;
/**
 * The number of subnets in a block. Each node takes one, and so does the front network, over which this machine reaches
 * Toxiproxy (layout.ts).
 */
export const subnetsPerBlock = 2 ** (subnetPrefix - blockPrefix);

/** Parses CIDR notation such as `10.0.0.0/8`, or returns null. */
export function parseSubnet(text: string): Subnet | null {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})\/(\d{1,2})$/.exec(text);
  if (match === null) return null;

  const bytes = match.slice(1, 5).map(Number);
  const prefix = Number(match[5]);
  if (prefix > 32 || bytes.some((byte) => byte > 255)) return null;

  const address = bytes.reduce((sum, byte) => sum * 256 + byte, 0);
  return { base: address - (address % 2 ** (32 - prefix)), prefix };
}

export function formatAddress(address: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join(".");
}

export function formatSubnet(subnet: Subnet): string {
  return `${formatAddress(subnet.base)}/${subnet.prefix}`;
}

const sizeOf = (subnet: Subnet): number => 2 ** (32 - subnet.prefix);

export function overlap(a: Subnet, b: Subnet): boolean {
  return a.base < b.base + sizeOf(b) && b.base < a.base + sizeOf(a);
}

/** Returns up to `limit` blocks of the pool that overlap nothing `taken`. The search begins at block number `start`. */
export function freeBlocks(pool: Subnet, taken: readonly Subnet[], start: number, limit: number): readonly Subnet[] {
  if (pool.prefix > blockPrefix) throw new Error(`the pool ${formatSubnet(pool)} is smaller than one /${blockPrefix}`);
  const count = 2 ** (blockPrefix - pool.prefix);
  const blocks: Subnet[] = [];
  for (let index = 0; index < count && blocks.length < limit; index++) {
    const block = { base: pool.base + ((start + index) % count) * 2 ** (32 - blockPrefix), prefix: blockPrefix };
    if (!taken.some((other) => overlap(block, other))) blocks.push(block);
  }
  return blocks;
}

export function subnetOf(block: Subnet, index: number): Subnet {
  if (index < 0 || index >= subnetsPerBlock)
    throw new Error(
      `Minos needs subnet number ${index + 1}, but a block of addresses has only ${subnetsPerBlock} subnets`,
    );
  return { base: block.base + index * 2 ** (32 - subnetPrefix), prefix: subnetPrefix };
}

/** Networks that this machine is on or has a route to, the default route left out. */
export function hostSubnets(): readonly Subnet[] {
  const interfaces = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .map((address) => (address.family === "IPv4" && address.cidr !== null ? parseSubnet(address.cidr) : null));
  // Only Linux has this routing table. Elsewhere, only the networks of the interfaces are known.
  const routes = parseRoutes(readText("/proc/net/route") ?? "");
  return [...interfaces, ...routes].filter((subnet) => subnet !== null);
}

/** Parses /proc/net/route, in which destination and mask are hexadecimal, with the least significant byte first. */
export function parseRoutes(text: string): readonly Subnet[] {
  const fromHex = (hex: string): number =>
    [6, 4, 2, 0].reduce((sum, offset) => sum * 256 + Number.parseInt(hex.slice(offset, offset + 2), 16), 0);

  const routes: Subnet[] = [];
  // The first line has the names of the columns.
  for (const line of text.split("\n").slice(1)) {
    const columns = line.trim().split(/\s+/);
    const destination = columns[1];
    const mask = columns[7];
    if (destination === undefined || mask === undefined) continue;

    // The length of the prefix is the number of 1 bits in the mask. The default route has none, and is left out.
    const prefixLength = fromHex(mask).toString(2).replaceAll("0", "").length;
    if (prefixLength > 0) routes.push({ base: fromHex(destination), prefix: prefixLength });
  }
  return routes;
}
