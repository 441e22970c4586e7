// Defines the fault `client-partition`, which cuts the links between the clients' container and some nodes. The fault
// exists only if the clients run in a service, because only then do they have a packet filter.
import { linkName, partOf, type Cluster, type DirectedLink, type NodeName } from "../../../cluster/index.js";
import { defineFault, type FaultDefinition } from "../../../nemesis/index.js";

/**
 * Defines the fault for the clients in the service `client`. The filters' byte counts confirm it: during the cut, each
 * link must be offered bytes and deliver none, and after the heal it must deliver again.
 */
export const clientPartition = (client: NodeName): FaultDefinition => ({ ...cutFrom(client), takesAway: "clients" });

const cutFrom = (client: NodeName): FaultDefinition =>
  defineFault({
    kind: "client-partition",
    fields: { direction: ["both", "requests", "answers"] },
    async start(cluster, targets, { direction }) {
      const links: DirectedLink[] = [];
      for (const node of targets) {
        if (direction !== "answers") links.push({ from: client, to: node });
        if (direction !== "requests") links.push({ from: node, to: client });
      }
      await partOf(cluster, "links").cut(links, "drop");

      // The filters' counts at the start of the cut, and later at the heal. A confirmation looks at their growth.
      let baseline = await countsOf(cluster, links);
      /** Checks the bytes that each link has been offered and has delivered since `baseline` was read. */
      const confirm = async (isExpected: (offered: number, delivered: number) => boolean) => {
        const increases = (await countsOf(cluster, links)).map(({ name, offered, delivered }, index) => ({
          link: name,
          offered_bytes: offered - (baseline[index]?.offered ?? 0),
          delivered_bytes: delivered - (baseline[index]?.delivered ?? 0),
        }));
        return {
          confirmed: increases.every((link) => isExpected(link.offered_bytes, link.delivered_bytes)),
          evidence: increases,
        };
      };

      return {
        seenOn: () => confirm((offered, delivered) => offered > 0 && delivered === 0),
        heal: async () => {
          await partOf(cluster, "links").heal(links);
          baseline = await countsOf(cluster, links);
        },
        seenOff: () => confirm((_, delivered) => delivered > 0),
      };
    },
  });

async function countsOf(cluster: Cluster, links: readonly DirectedLink[]) {
  const observations = new Map(
    (await partOf(cluster, "links").observe()).map((observation) => [linkName(observation.link), observation]),
  );
  return links.map(linkName).map((name) => ({
    name,
    offered: observations.get(name)?.offeredBytes ?? 0,
    delivered: observations.get(name)?.deliveredBytes ?? 0,
  }));
}
