// The command that starts `cluster/scripts/filter.pl`, the program that filters the packets on their way to a node.
import { perlProgram } from "../../../common/index.js";

/** The port on which the filters probe and dial each other. The kernel's ephemeral ports lie below it. */
export const filterPort = 65_431;

/** For each processor, the numbers of `clock_gettime` and `getsockopt`, which plain Perl can call only by number. */
const systemCalls: Readonly<Record<string, readonly [clockGettime: number, getsockopt: number]>> = {
  x64: [228, 55],
  arm64: [113, 209],
};

/** Whether the filter can run on this kind of machine. */
export const isFilterable = process.platform === "linux" && process.arch in systemCalls;

/** Returns the command of a filter. Its container needs the capabilities NET_ADMIN and NET_RAW. */
export const filterCommand = (processor: string = process.arch): string[] => [
  "perl",
  "-e",
  perlProgram(
    "cluster/scripts/netlink.pl",
    "cluster/scripts/tcp-sockets.pl",
    "cluster/scripts/network-state.pl",
    "cluster/scripts/filter.pl",
  ),
  ...(systemCalls[processor] ?? []).map(String),
  String(filterPort),
];

/** The programs that a filter needs. */
export const filterPrograms = ["perl", "iptables-nft"] as const;
