// system.mjs as a new user might write it. Its status says `leader: null`, and its pattern for snapshots is too wide.
//
// The module keeps the list of members itself. With `members=own`, only the node that leaves takes the request for its
// removal, like a leader to which nobody forwards. With `members=stuck`, a change never ends.
import describeStore from "./system.mjs";

export const settings = { case: "store", members: "own" };

export default (chosen) => {
  const store = describeStore(chosen);
  const removed = new Set();

  return {
    ...store,
    timing: { ...store.timing, bootTimeoutMs: 60_000 },
    snapshotLines: { received: /serving/ },
    async status(...args) {
      const status = await store.status(...args);
      return { ...status, groups: status.groups.map((group) => ({ ...group, leader: null })) };
    },
    membership: {
      removedNode: "stops",
      list: async ({ nodes }) => nodes.filter((node) => !removed.has(node)),
      async change({ how, node }, site) {
        if (chosen.members === "stuck") throw new Error("another change is under way");
        if (how === "add") return void removed.delete(node);
        if (site.node !== node && !removed.has(node)) throw new Error("not the leader");
        removed.add(node);
      },
    },
  };
};
