// Computes all addresses and ports of a Docker cluster. README.md has a picture.
//
// A run has a block of IP addresses (subnets.ts), which is split into small networks:
// - In the front network, this machine has the first address, and Toxiproxy the second. Minos reaches Toxiproxy's API
//   over it, and the clients reach the nodes.
// - In each node's network, the gateway has the first address, Toxiproxy the second, and the node the third. There,
//   Toxiproxy listens for the connections that this node opens to its peers, and the port says which peer is meant.
import {
  ClusterError,
  peerPortsOf,
  sharesAddresses,
  type Address,
  type Addresses,
  type NodeName,
  type System,
} from "../cluster/index.js";
import { formatAddress, formatSubnet, subnetOf, subnetsPerBlock, type Subnet } from "./subnets.js";

// The ports on which Toxiproxy listens. All lie below the ephemeral range, so that no outgoing connection can hold one.
export const apiPort = 8474;
const firstLinkPort = 21_001;
const firstClientPort = 22_001;
const firstAdminPort = 23_001;
/** The most ports on which a node may listen for its peers. Toxiproxy sets this many ports aside for each node. */
export const maxPeerPorts = 10;

/** Each node takes one subnet of the block, and the front network takes one more. */
export const maxNodes = subnetsPerBlock - 1;

export interface NetworkLayout {
  /** The network in CIDR notation. */
  readonly subnet: string;
  readonly gateway: string;
  /** Toxiproxy's IP address in this network. */
  readonly proxyAddress: string;
}

export interface NodeLayout extends NetworkLayout {
  readonly name: NodeName;
  readonly nodeAddress: string;
  /** The first of Toxiproxy's ports that lead to this node. All peers dial this port, each in its own network. */
  readonly linkPort: number;
  /** Toxiproxy's port in the front network that leads to the node's client port. */
  readonly clientPort: number;
  /** Toxiproxy's port in the front network that leads to the node's admin port. */
  readonly adminPort: number;
}

export interface ClusterLayout {
  readonly front: NetworkLayout;
  readonly nodes: readonly NodeLayout[];
}

function networkLayout(subnet: Subnet): NetworkLayout {
  return {
    subnet: formatSubnet(subnet),
    gateway: formatAddress(subnet.base + 1),
    proxyAddress: formatAddress(subnet.base + 2),
  };
}

export function layOut(block: Subnet, names: readonly NodeName[]): ClusterLayout {
  if (names.length > maxNodes)
    throw new ClusterError(`a Docker cluster has at most ${maxNodes} nodes, not ${names.length}`);

  return {
    front: networkLayout(subnetOf(block, 0)),
    nodes: names.map((name, index) => {
      const subnet = subnetOf(block, index + 1);
      return {
        name,
        ...networkLayout(subnet),
        nodeAddress: formatAddress(subnet.base + 3),
        linkPort: firstLinkPort + index * maxPeerPorts,
        clientPort: firstClientPort + index,
        adminPort: firstAdminPort + index,
      };
    }),
  };
}

export function nodeLayout(layout: ClusterLayout, name: NodeName): NodeLayout {
  const node = layout.nodes.find((candidate) => candidate.name === name);
  if (node === undefined) throw new Error(`there is no node "${name}" in this cluster`);
  return node;
}

/**
 * Returns the address that a peer dials to reach the node `to`. Its host is the name of that node, which resolves to
 * Toxiproxy in the peer's own network.
 * `portIndex` chooses among the node's ports for peers.
 */
export function linkTarget(layout: ClusterLayout, to: NodeName, portIndex = 0): Address {
  return { host: to, port: nodeLayout(layout, to).linkPort + portIndex };
}

/** Where Toxiproxy listens for `from`'s connections to `to`. */
export function linkListen(layout: ClusterLayout, from: NodeName, to: NodeName, portIndex = 0): Address {
  return { host: nodeLayout(layout, from).proxyAddress, port: nodeLayout(layout, to).linkPort + portIndex };
}

/**
 * Returns the addresses at which nodes listen, and which they dial.
 *
 * Some systems (`sharesAddresses`) need one address for each node that all nodes dial, including the node itself. For
 * its peers, a node's name resolves to Toxiproxy, but for the node itself, it resolves to its own container. The same
 * name and port must work in both cases. So such a node listens on the very port number that its peers dial at
 * Toxiproxy.
 */
export function addressesOf(layout: ClusterLayout, system: System): Addresses {
  const peerPorts = peerPortsOf(system.ports);
  if (peerPorts.length > maxPeerPorts)
    throw new ClusterError(`a node on Docker has at most ${maxPeerPorts} ports for peers, not ${peerPorts.length}`);

  const target = (node: NodeName, port: number): Address => linkTarget(layout, node, peerPorts.indexOf(port));
  const listeningPort = (node: NodeName, port: number): number =>
    sharesAddresses(system) && peerPorts.includes(port) ? target(node, port).port : port;
  return {
    listen: (node, port) => ({ host: "0.0.0.0", port: listeningPort(node, port) }),
    dial: (from, to, port) => (from === to ? { host: to, port: listeningPort(to, port) } : target(to, port)),
  };
}
