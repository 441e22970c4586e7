// The fault `late-messages` lets a peer's messages arrive after the messages that it has sent later.
//
// TCP keeps the order within one connection, but not between two. If a sender loses its connection and opens another,
// the old one may still deliver what was under way. A receiver that trusts those bytes then applies an old write again,
// counts an old vote, or takes an old answer for that of its present catch-up. No delay and no partition shows this,
// because those hold up all connections of a link alike.
//
//   old connection, at the sender     |- collect_ms -x reset
//   old connection, at the receiver   |---------------- open, but silent ----------------| the held bytes, the end
//   new connections                                  |------- pass as usual ------------------------>
//
// A receiver may close its old connection in the meantime, and then rightly gets nothing. So the evidence of the end
// says how many bytes have arrived late, and how many newer ones had overtaken them.
import * as v from "valibot";
import { partOf, type DirectedLink } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { confirmLinks, deliveredSince, seenOnLink, type Confirmation } from "./confirmation.js";
import type { FaultDefinition } from "./definition.js";
import { object, whole, type Frozen } from "./fields.js";
import type { Sample } from "./observe.js";
import { customLinks } from "./partition-shapes.js";
import { directedLinks } from "./partitions.js";
import { planLinkFault } from "./planning.js";

const schema = object({
  kind: v.literal("late-messages"),
  links: directedLinks,
  collect_ms: whole(1),
});

export const lateMessages: FaultDefinition<Frozen<v.InferOutput<typeof schema>>> = {
  kind: "late-messages",
  schema,
  description:
    "Holds back the next messages on the listed links, and resets their connections for the sender alone. New connections pass, and so overtake the held messages. At the end, the receiver gets those in their order on the old connections, unless it has closed them. The reset comes `collect_ms` after the first held byte. See [late messages](faults.md#late-messages).",
  confirmedOn: "bytes are held on each link whose connections carry any",
  confirmedOff: "each held byte has gone to its receiver's socket, or that socket was closed",
  title: () => "late messages",
  ends: () => "The held messages are released",
  tests: ["late-messages"],
  layer: "links",
  needs: ["late-messages"],
  onlyByName: true,
  phrase(_, { messages, lasting, records, plural }) {
    const ends = records.flatMap(({ evidence }) => evidence.filter(({ stage }) => stage === "confirmed-off"));
    const links = ends.flatMap(({ evidence }) => Object.values(evidence.links ?? {}));
    const lateBytes = links.reduce((sum, link) => sum + (link.late_bytes ?? 0), 0);
    return `held ${messages} on their old connections ${lasting} while new connections could pass (${plural(lateBytes, "byte")} arrived late)`;
  },
  // No other fault touches the held messages, and it takes other faults on their links to overtake them.
  mayBeOverlaidBy: (_, later) => later.kind !== "late-messages",
  plan(fault, view) {
    const links = customLinks(fault.links);
    return planLinkFault(links, view, deliverLate(links, fault.collect_ms));
  },
  draw({ members, random, between }) {
    const [node, ...peers] = random.shuffle(members);
    return { links: peers.map((peer) => `${node}>${peer}`), collect_ms: between(20, 200) };
  },
};

const heldOn = (sample: Sample, name: string): number | undefined => sample.links.get(name)?.late?.heldBytes;
const arrivedOn = (sample: Sample, name: string): number | undefined => sample.links.get(name)?.late?.deliveredBytes;
const passedOn = (sample: Sample, name: string): number | undefined => sample.links.get(name)?.late?.passedBytes;

/** The bytes that the link's other connections have delivered between two samples. */
function passedBetween(earlier: Sample, later: Sample, name: string) {
  const passedBytes = passedOn(later, name);
  if (passedBytes === undefined) return deliveredSince(earlier, later, name);
  return passedBytes - (passedOn(earlier, name) ?? passedBytes);
}

function deliverLate(links: readonly DirectedLink[], collectMs: number): Action {
  /** For each link, the first sample in which it held bytes. Whatever the link delivers after that is newer. */
  const firstHeld = new Map<string, Sample>();
  const lastPassedBytes = new Map<string, number | undefined>();

  const confirmHeld = confirmLinks(links, (name, sample) => {
    const heldBytes = heldOn(sample, name) ?? 0;
    if (heldBytes > 0 && !firstHeld.has(name)) firstHeld.set(name, sample);

    // A link that carries only datagrams has nothing to hold.
    const passedBytes = passedOn(sample, name);
    const isTooLittle = passedBytes !== undefined && passedBytes === lastPassedBytes.get(name);
    lastPassedBytes.set(name, passedBytes);
    return seenOnLink(heldBytes > 0, { extra: { held_bytes: heldBytes } }, { isTooLittle });
  });

  const confirmReleased = (beforeHeal: Sample): Confirmation =>
    confirmLinks(links, (name, sample) => {
      const arrivedBytes = arrivedOn(sample, name) ?? 0;
      return seenOnLink(heldOn(sample, name) === 0, {
        late_bytes: Math.max(0, arrivedBytes - (arrivedOn(beforeHeal, name) ?? arrivedBytes)),
        overtaking_bytes: passedBetween(firstHeld.get(name) ?? beforeHeal, beforeHeal, name),
      });
    });

  return {
    begin: async (cluster) => partOf(cluster, "links").holdNext?.(links, collectMs),
    end: async (cluster) => partOf(cluster, "links").holdNext?.(links, null),
    isSeenOnUnusedLinks: (healed) => healed,
    confirmOn: () => confirmHeld,
    confirmOff: (_, beforeHeal) => confirmReleased(beforeHeal),
  };
}
