// The command that starts `docker/scripts/filter.pl`, the program that filters the packets on their way to a service.
import { join } from "node:path";
import { packageInfo, perlProgram } from "../../../common/index.js";

/** The port on which the filters probe and dial each other. The kernel's ephemeral ports lie below it. */
export const filterPort = 65_431;

/** For each processor, the numbers of `clock_gettime` and `getsockopt`, which plain Perl can call only by number. */
const systemCalls: Readonly<Record<string, readonly [clockGettime: number, getsockopt: number]>> = {
  x64: [228, 55],
  arm64: [113, 209],
};

/** Whether the filter can run on this kind of machine. */
export const isFilterable = process.platform === "linux" && process.arch in systemCalls;

/** The program that holds single connections behind a filter (late-segments.ts). */
export const lateProgram = (): string =>
  join(packageInfo().root, "docker/compose/links/program", `late-${process.arch}`);

/** Returns the command of a filter. Its container needs the capabilities NET_ADMIN and NET_RAW. */
export const filterCommand = (): string[] => [
  "perl",
  "-e",
  perlProgram(
    "cluster/scripts/netlink.pl",
    "cluster/scripts/tcp-sockets.pl",
    "docker/scripts/network-state.pl",
    "docker/scripts/filter.pl",
  ),
  ...(systemCalls[process.arch] ?? []).map(String),
  String(filterPort),
];
