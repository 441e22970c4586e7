// Describes a small system that survives disk roll-backs, and a faulty variant that trusts its
// disk.
import type { System } from "../../cluster/index.js";
import { tinySystem } from "./description.js";

/** Both say that they survive a roll-back; only the one that `recovers` does. */
export function copyingSystem(recovers: boolean): System {
  const tiny = tinySystem({ entry: "copying-server.js" });
  return {
    ...tiny,
    name: "copying",
    filesToCollect: ["copy.json"],
    wipedNodeMayRejoin: false,
    survivesRollBack: true,
    launch: (context) => ({
      ...tiny.launch(context),
      args: [JSON.stringify({ ...context, peers: Object.fromEntries(context.peers), recovers })],
    }),
  };
}

export default copyingSystem(true);
