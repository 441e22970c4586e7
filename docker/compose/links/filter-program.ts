// The command that starts `docker/scripts/filter.pl`, the program that filters the packets on their way to a service.
import { scriptText } from "../../../common/index.js";

/** The port on which the filters probe and dial each other. The kernel's ephemeral ports lie below it. */
const filterPort = 65_431;

/**
 * The number of the system call `clock_gettime` on each processor. Plain Perl has no other clock finer than seconds.
 */
const clockGettime: Readonly<Record<string, number>> = { x64: 228, arm64: 113 };

/** Whether the filter can run on this kind of machine. */
export const isFilterable = process.platform === "linux" && process.arch in clockGettime;

/** Returns the command of a filter. Its container needs the capabilities NET_ADMIN and NET_RAW. */
export const filterCommand = (): string[] => [
  "perl",
  "-e",
  scriptText("docker/scripts/filter.pl"),
  String(clockGettime[process.arch]),
  String(filterPort),
];
