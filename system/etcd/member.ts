// The command line of a member of etcd. Patroni's nodes use it too, because each of them runs such a member.
import type { Address, NodeContext } from "../../cluster/index.js";

export const urlOf = ({ host, port }: Address): string => `http://${host}:${port}`;

/** Which of the node's `ports` the member uses, by name. It listens on all of `clients`, and advertises the first. */
interface MemberPorts {
  readonly peer: string;
  readonly clients: readonly [string, ...string[]];
}

export function memberArgs(context: NodeContext, { peer, clients }: MemberPorts): readonly string[] {
  const { node, nodes, listenOn, addressOf, dataDirectory, clusterId, joined } = context;
  const members = (joined?.members ?? nodes).map((member) => `${member}=${urlOf(addressOf(member, peer))}`);
  const joinsExistingCluster = (joined?.times ?? 0) > 0;
  return [
    `--name=${node}`,
    `--data-dir=${dataDirectory}/etcd`,
    `--listen-client-urls=${clients.map((port) => urlOf(listenOn(port))).join(",")}`,
    `--advertise-client-urls=${urlOf(listenOn(clients[0]))}`,
    `--listen-peer-urls=${urlOf(listenOn(peer))}`,
    `--initial-advertise-peer-urls=${urlOf(addressOf(node, peer))}`,
    `--initial-cluster=${members.join(",")}`,
    ...(joinsExistingCluster ? ["--initial-cluster-state=existing"] : []),
    `--initial-cluster-token=${clusterId}`,
    // Without this, 3.4 logs in a format that `crashPatterns` does not know.
    "--logger=zap",
  ];
}
