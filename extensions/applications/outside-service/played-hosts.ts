// Records how far the services have come with each host that Minos plays, and says why calls to it may be missing.
//
// Two things stop a caller before its first request, and neither leaves a call in the history: it does not trust the
// run's authority, or it refuses the reserved address that the host has, as a guard against SSRF does.
import { composeResults, listsOf, resultOf, unknownReason } from "../../../checker/index.js";
import type { Checker, UnknownReason } from "../../../checker/index.js";
import { defineEvent, isString, object, type HistoryEvent } from "../../../history/index.js";

type HostListed = { readonly host: string; readonly address: string };
type Contact = { readonly host: string; readonly caller: string };
const contact = object<Contact>({ host: isString, caller: isString });

export const hostListed = defineEvent<HostListed>({
  what: "played-host-listed",
  detail: object<HostListed>({ host: isString, address: isString }),
  mark: () => "none",
});
/** The first connection of a caller to a host. */
export const hostDialled = defineEvent<Contact>({ what: "played-host-dialled", detail: contact, mark: () => "none" });
export const hostDistrusted = defineEvent<Contact>({
  what: "played-host-distrusted",
  detail: contact,
  mark: () => "problem",
});

/** Where each sealed container finds the certificate of the run's authority alone. */
export const authorityInside = "/.minos-trust/authority.pem";

interface Obstacle {
  readonly message: string;
  readonly advice: string;
}

const distrustOf = ({ host, caller }: Contact): Obstacle => ({
  message: `${caller} broke off its TLS connection to ${host} before any request, so it seems not to trust the certificate authority of the run`,
  advice: `Minos adds that authority to each CA bundle that it finds in the container, which does not help a program that has its authorities built in or pins a certificate; let it trust ${authorityInside}, or give it MINOS_SERVICE_URL as its provider's address`,
});

const silenceOf = ({ host, address }: HostListed): Obstacle => ({
  message: `no service connected to ${host}, which x-minos.outside lists`,
  advice: `check its name and its port. If your application refuses private or reserved addresses, as a guard against SSRF does, let it accept ${address}, which that host has in the run`,
});

const sentenceOf = ({ message, advice }: Obstacle): string => `${message}; ${advice}`;
export const describeDistrust = (distrust: Contact): string => sentenceOf(distrustOf(distrust));

function obstaclesIn(events: readonly HistoryEvent[]): readonly Obstacle[] {
  const dialled = new Set(hostDialled.in(events).map(({ detail }) => detail.host));
  const silent = hostListed.in(events).filter(({ detail }) => !dialled.has(detail.host));
  return [
    ...hostDistrusted.in(events).map(({ detail }) => distrustOf(detail)),
    ...silent.map(({ detail }) => silenceOf(detail)),
  ];
}

/** Explains a run that has seen no effect by a played host that was not reached. Returns null if all were. */
export function whyUnreached(events: readonly HistoryEvent[]): UnknownReason | null {
  const [obstacle] = obstaclesIn(events);
  if (obstacle === undefined) return null;
  return { ...unknownReason("no-observation", obstacle.message), advice: obstacle.advice };
}

/** Warns of each played host that was not reached. An application may have no use for a host, so that decides no verdict. */
export const playedHostsChecker: Checker = {
  name: "played-hosts",
  check(run) {
    const warnings = [...new Set(obstaclesIn(listsOf(run).others).map(sentenceOf))];
    if (warnings.length === 0) return composeResults([]);
    return { ...resultOf(playedHostsChecker.name, []), warnings, warnsOfSetup: true };
  },
};
