// Cuts the links between the clients' container and a node.
import { linkName, partOf, type Cluster, type DirectedLink, type NodeName } from "../../../cluster/index.js";
import { defineFault, type FaultDefinition } from "../../../nemesis/index.js";

/** The fault `client-partition`. The filters' counts of bytes confirm it. */
export const clientPartition = (client: NodeName): FaultDefinition =>
  defineFault({
    kind: "client-partition",
    fields: { direction: ["both", "requests", "answers"] },
    async start(cluster, targets, { direction }) {
      const links = targets.flatMap((node) => [
        ...(direction === "answers" ? [] : [{ from: client, to: node }]),
        ...(direction === "requests" ? [] : [{ from: node, to: client }]),
      ]);
      await partOf(cluster, "links").cut(links, "drop");
      let since = await countsOf(cluster, links);
      const see = async (isShown: (offered: number, delivered: number) => boolean) => {
        const grown = (await countsOf(cluster, links)).map(({ name, offered, delivered }, index) => ({
          link: name,
          offered_bytes: offered - (since[index]?.offered ?? 0),
          delivered_bytes: delivered - (since[index]?.delivered ?? 0),
        }));
        return { confirmed: grown.every((one) => isShown(one.offered_bytes, one.delivered_bytes)), evidence: grown };
      };
      return {
        seenOn: () => see((offered, delivered) => offered > 0 && delivered === 0),
        heal: async () => {
          await partOf(cluster, "links").heal(links);
          since = await countsOf(cluster, links);
        },
        seenOff: () => see((_, delivered) => delivered > 0),
      };
    },
  });

async function countsOf(cluster: Cluster, links: readonly DirectedLink[]) {
  const seen = new Map((await partOf(cluster, "links").observe()).map((one) => [linkName(one.link), one]));
  return links.map(linkName).map((name) => ({
    name,
    offered: seen.get(name)?.offeredBytes ?? 0,
    delivered: seen.get(name)?.deliveredBytes ?? 0,
  }));
}
