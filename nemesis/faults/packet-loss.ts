// The fault `packet-loss` drops packets below TCP, as a bad cable or an overloaded switch does.
//
// TCP sends them again, so the system sees no loss, but sudden stalls of varying length. That finds bugs that show when
// a node is suspected to be dead and is not. A firewall rule in the kernel drops the packets, and its counters confirm
// the fault. The links' byte counts confirm the heal.
import { partOf, type DirectedLink } from "../../cluster/index.js";
import type { Sample } from "./observe.js";
import { linksFrom, planOnLinks } from "./planning.js";
import { confirmLinks, deliveredSince, seenOnLink, type Confirmation } from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { number } from "./fields.js";

export const packetLoss = defineKind("packet-loss", {
  fields: { percent: number(0.01, 100) },
  description:
    "Drops a percentage of the packets that the target sends to the other members of its group, including acknowledgements. TCP sends the lost packets again.",
  confirmedOn:
    "the kernel has counted dropped packets on each link. Below 100 percent, it must also have counted packets that passed",
  confirmedOff: "the rule that drops packets is gone, and each link delivers bytes",
  layer: "links",
  needs: ["packet-loss"],
  plan: planOnLinks(linksFrom, (links, { percent }) => ({
    begin: (cluster) => partOf(cluster, "packets").drop(links, percent),
    end: (cluster) => partOf(cluster, "packets").drop(links, null),
    confirmOn: () => confirmPacketsDropped(links, percent),
    confirmOff: (_, beforeHeal) => confirmPacketsPass(links, beforeHeal),
  })),
  draw: ({ target, between }) => ({ target: target(singleNodeRoles), percent: between(10, 40) }),
});

/**
 * By chance, a working rule may drop none of a few packets. If the probability of that is greater than this value, the
 * link has carried too few packets to be judged.
 */
const minChance = 0.001;

/** Confirms that each link dropped some packets and, below 100 %, passed others. */
export const confirmPacketsDropped = (links: readonly DirectedLink[], percent: number): Confirmation =>
  confirmLinks(
    links,
    (name, sample) => {
      const { offeredPackets = 0, droppedPackets = 0 } = sample.packets?.get(name) ?? {};
      const confirmed = droppedPackets > 0 && (percent >= 100 || offeredPackets > droppedPackets);
      const isTooLittle = offeredPackets > 0 && (1 - percent / 100) ** offeredPackets > minChance;
      return seenOnLink(
        confirmed,
        { extra: { dropped_packets: droppedPackets, of_packets: offeredPackets } },
        { isTooLittle },
      );
    },
    { packets: true, links: false },
  );

/** Confirms that no link has a rule left that drops packets, and that each delivers bytes. */
const confirmPacketsPass = (links: readonly DirectedLink[], beforeHeal: Sample): Confirmation =>
  confirmLinks(
    links,
    (name, sample) => {
      // This is null if the counters could not be read.
      const hasRule = sample.packets?.has(name) ?? null;
      const delivered = deliveredSince(beforeHeal, sample, name);
      return seenOnLink(
        hasRule === false && delivered > 0,
        { delivered_bytes: delivered, extra: { rule_left: hasRule } },
        { isRefuted: hasRule !== false },
      );
    },
    { packets: true },
  );
