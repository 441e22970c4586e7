// Records how far the services have come with each host that Minos plays, and says why calls to it may be missing.
//
// Three things stop a caller before its first request, and none leaves a call in the history: it refuses the reserved address
// that the host has, as a guard against SSRF does, it speaks another protocol, or it does not trust the run's authority.
import { composeResults, listsOf, resultOf, unknownReason } from "../../../checker/index.js";
import type { Checker, UnknownReason } from "../../../checker/index.js";
import { defineEvent, isString, object, type Excuse, type HistoryEvent } from "../../../history/index.js";
import { serviceCalled } from "../effects/events.js";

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

/** Postfix, for one, finishes the handshake with a host that it does not trust, and then says QUIT. That looks like trust. */
const emptyContactOf = ({ host, caller }: Contact): Obstacle => ({
  message: `${caller} connected to ${host}, but made no call there under the load`,
  advice: `read why in its log. If it has refused the certificate, let it trust ${authorityInside}. Otherwise check that the URL in x-minos.outside has the scheme that it speaks`,
});

const silenceOf = ({ host, address }: HostListed): Obstacle => ({
  message: `no service connected to ${host}, which x-minos.outside lists`,
  advice: `check its name and its port. If your application refuses private or reserved addresses, as a guard against SSRF does, let it accept ${address}, which that host has in the run`,
});

const sentenceOf = ({ message, advice }: Obstacle): string => `${message}; ${advice}`;
export const describeDistrust = (distrust: Contact): string => sentenceOf(distrustOf(distrust));

/** A caller also breaks a handshake off when its time-out expires. So a later call to that host refutes the distrust. */
function distrustsIn(events: readonly HistoryEvent[]): readonly Obstacle[] {
  const hasCalled = ({ host, caller }: Contact): boolean =>
    serviceCalled.in(events).some(({ detail }) => detail.service === host && detail.caller === caller);
  return hostDistrusted.in(events).flatMap(({ detail }) => (hasCalled(detail) ? [] : distrustOf(detail)));
}

function silencesIn(events: readonly HistoryEvent[]): readonly Obstacle[] {
  const dialled = new Set(hostDialled.in(events).map(({ detail }) => detail.host));
  return hostListed.in(events).flatMap(({ detail }) => (dialled.has(detail.host) ? [] : silenceOf(detail)));
}

function reasonOf(obstacle: Obstacle | undefined): UnknownReason | null {
  if (obstacle === undefined) return null;
  return { ...unknownReason("no-observation", obstacle.message), advice: obstacle.advice };
}

/** Names a caller that distrusts a played host, which explains why its effects are missing. Returns null if there is none. */
export const whyDistrusted = (events: readonly HistoryEvent[]): UnknownReason | null =>
  reasonOf(distrustsIn(events)[0]);

/**
 * A host that a caller distrusts is down for it during the whole run, and no heal ends that. A correct application may wait for it
 * for ever, so nothing that it then does proves a bug. Returns null if no caller distrusts a host.
 */
export function excuseOfDistrust(events: readonly HistoryEvent[]): Excuse | null {
  const [distrust] = distrustsIn(events);
  return distrust === undefined ? null : { cause: "no-observation", why: distrust.message, covers: "everything" };
}

/**
 * Explains a run without any call by its played hosts. Returns null if it has none. The caller that has come furthest says the
 * most, because the other hosts may only be waiting for its step.
 */
export function whyUnreached(events: readonly HistoryEvent[]): UnknownReason | null {
  const emptyContacts = hostDialled.in(events).map(({ detail }) => emptyContactOf(detail));
  return reasonOf([...distrustsIn(events), ...emptyContacts, ...silencesIn(events)][0]);
}

/** Warns of each played host that was not reached. An application may have no use for a host, so the run can still be valid. */
export const playedHostsChecker: Checker = {
  name: "played-hosts",
  check(run) {
    const { others } = listsOf(run);
    const warnings = [...new Set([...distrustsIn(others), ...silencesIn(others)].map(sentenceOf))];
    if (warnings.length === 0) return composeResults([]);
    return { ...resultOf(playedHostsChecker.name, []), warnings, warnsOfSetup: true };
  },
};
