// Names the links between services whose requests Minos cannot read or cannot break, and says why. Without that, a hunt that has
// never touched the statements of an application would look like one that has found nothing in them.
import { composeResults, listsOf, resultOf, type Checker } from "../../../checker/index.js";
import { defineEvent, isString, object, oneOf } from "../../../history/index.js";
import { requestKindSeen } from "./events.js";

const obstacles = ["excluded-caller", "excluded-server", "unix-socket", "no-gateway", "encrypted", "unknown"] as const;
export type Obstacle = (typeof obstacles)[number];

export type LinkOutOfReach = {
  readonly caller: string;
  readonly server: string;
  readonly why: Obstacle;
};

/** The files of the system show a link that no fault of requests can break. */
export const linkOutOfReach = defineEvent<LinkOutOfReach>({
  what: "link-out-of-reach",
  detail: object<LinkOutOfReach>({ caller: isString, server: isString, why: oneOf(obstacles) }),
  mark: () => "none",
});

/** Whether faults still break the connections of such a link, although Minos cannot name what they hit. */
export const isOnlyUnreadable = ({ why }: LinkOutOfReach): boolean => why === "encrypted" || why === "unknown";

const explanations: Readonly<Record<Obstacle, (link: LinkOutOfReach) => string>> = {
  "excluded-caller": ({ caller }) => `${caller} gets no faults; list it in x-minos.nodes, and not in exclude`,
  "excluded-server": ({ server }) => `${server} gets no faults; list it in x-minos.nodes, and not in exclude`,
  "unix-socket": () => "they go through a Unix socket; connect over TCP for the test",
  "no-gateway": () => "no network with a gateway lies between the two; let both join a bridge network",
  encrypted: () => "they are encrypted; turn TLS off for the test, or faults hit them only by their order",
  unknown: () =>
    "it does not know their protocol; test their steps in another way, as faults hit them only by their order",
};

/** Returns one sentence for each link. The text after its semicolon is advice. */
export function describeLinksOutOfReach(links: readonly LinkOutOfReach[]): readonly string[] {
  const sentences = links.map((link) => {
    const subject = `${isOnlyUnreadable(link) ? "read" : "break"} the requests from ${link.caller} to ${link.server}`;
    return `Minos cannot ${subject}, because ${explanations[link.why](link)}`;
  });
  return [...new Set(sentences)].toSorted();
}

/** Warns of such links, and decides no verdict. A lost place is no property of the set-up, so ../not-tested.ts alone lists it. */
export const linksChecker: Checker = {
  name: "links-out-of-reach",
  check(run) {
    const { others } = listsOf(run);
    const unbreakable = linkOutOfReach.in(others).map(({ detail }) => detail);
    const unreadable = requestKindSeen.in(others).flatMap(({ detail: { link, unreadable: why } }) => {
      const [caller = "", server = ""] = link.split(">");
      return why === undefined || why === "lost-place" ? [] : { caller, server, why };
    });

    const warnings = describeLinksOutOfReach([...unbreakable, ...unreadable]);
    return warnings.length === 0
      ? composeResults([])
      : { ...resultOf(linksChecker.name, []), warnings, warnsOfSetup: true };
  },
};
