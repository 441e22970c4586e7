// The tiny system with shared addresses, two ports between peers, and a companion.
import type { System } from "../../cluster/index.js";
import { tinySystem } from "./description.js";

export function sharingSystem(): System {
  const tiny = tinySystem();
  return {
    ...tiny,
    peerAddressing: "shared",
    ports: { ...tiny.ports, gossip: 7004 },
    launch: (context) => {
      const all = (port: string) => Object.fromEntries(context.nodes.map((to) => [to, context.addressOf(to, port)]));
      const gossip = { listen: context.listenOn("gossip"), peers: all("gossip") };
      return {
        ...tiny.launch(context),
        args: [JSON.stringify({ ...context, peers: all("peer"), gossip })],
        companions: [{ program: { kind: "executable", path: "/bin/sleep" }, args: ["3600"] }],
      };
    },
  };
}
