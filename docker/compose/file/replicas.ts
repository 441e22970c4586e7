// Tells a replicated system, such as three servers of etcd, from an application or a single server.
//
// Held threads and late messages aim at the protocols between peers. The copies of an application's worker are no
// peers, because they meet only in a database, and a hunt's time there is better spent on their requests.
import { tiersOf } from "./model.js";
import type { Project } from "./project.js";
import { factsOf, type ServiceFacts } from "./service-facts.js";

export function hasReplicatedPeers({ model, roles }: Pick<Project, "model" | "roles">): boolean {
  const names = [...new Set([...roles.nodes, ...roles.servers])];
  const nodes = factsOf(model, names, {});
  const tiers = tiersOf(model, names, roles.tiers);

  function isReplica({ name, peers, uses, keepsData, isDatastore }: ServiceFacts): boolean {
    if (isDatastore) return peers.length > 1;

    // Two different scripts of one interpreter may look like one program, but are not of one tier.
    const copies = peers.filter((peer) => tiers?.[peer] === tiers?.[name]);
    return copies.length > 1 && (keepsData || copies.some((copy) => uses.includes(copy)));
  }

  // A well-known database may be replicated too, but if clients talk to something else, that is what is tested.
  const servers = nodes.filter(({ name }) => roles.servers.some((server) => server === name));
  const isApplication = nodes.some(({ isDatastore }) => isDatastore) && servers.some(({ isDatastore }) => !isDatastore);
  return !isApplication && nodes.some(isReplica);
}
