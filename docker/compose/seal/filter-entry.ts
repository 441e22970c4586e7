// The first program of each filter (../file/derive.ts). It installs the firewall, says so, and becomes the filter's own
// command. If the kernel refuses a rule, the container ends, and so its service cannot start.
import type Docker from "dockerode";
import { callEngine } from "../../index.js";
import type { IpVersion } from "./firewall-rules.js";

/** What the filters' image needs for this. */
export const sealPrograms = ["/bin/sh", "iptables-nft-restore", "ip6tables-nft-restore"];
export const sealPlugins = ["xt_conntrack", "xt_hashlimit", "ipt_icmp", "ip6t_icmp6", "ipt_REJECT", "ip6t_REJECT"].map(
  (name) => `lib${name}.so`,
);

const sealedLine = "the firewall is in place";

const script = `set -e
printf %s "$1" | iptables-nft-restore --noflush
if test -e /proc/net/if_inet6; then printf %s "$2" | ip6tables-nft-restore --noflush; fi
shift 2
echo ${sealedLine}
exec "$@"`;

/** Returns the words that go before a filter's command. `rulesOf` gives the input of iptables-restore. */
export const sealingCommand = (rulesOf: (version: IpVersion) => string): readonly string[] => [
  "/bin/sh",
  "-c",
  script,
  "minos-seal",
  rulesOf(4),
  rulesOf(6),
];

export async function isSealed(filter: Docker.Container): Promise<boolean> {
  const output = await callEngine("read the log of a filter", (abortSignal) =>
    filter.logs({ stdout: true, follow: false, abortSignal }),
  );
  return output.includes(sealedLine);
}
