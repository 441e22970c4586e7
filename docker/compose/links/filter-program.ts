// Starts `docker/scripts/filter.pl`, the program that filters what its peers send to a service.
import { scriptText } from "../../../common/index.js";

/** The filters probe and dial each other here. It lies above the ports that the kernel hands out. */
const filterPort = 65_431;

/** Perl has no clock finer than a second without a module. */
const clockGettime: Readonly<Record<string, number>> = { x64: 228, arm64: 113 };

export const isFilterable = process.platform === "linux" && process.arch in clockGettime;

/** The command of a filter. It needs the capabilities NET_ADMIN and NET_RAW. */
export const filterCommand = (): string[] => [
  "perl",
  "-e",
  scriptText("docker/scripts/filter.pl"),
  String(clockGettime[process.arch]),
  String(filterPort),
];
