// The model of a small tree of znodes (../README.md#the-model-of-a-tree).
//
// ZooKeeper removes some znodes by itself, at a moment of its own choice. So each operation may meet the tree with or
// without each znode that is due for removal. An audit first waits until all of those are gone.
import type { JsonValue, Thresholds } from "../../../cluster/index.js";
import type { DrawContext, ModelOperation, ObjectModel } from "../../../extensions/model-based/index.js";
import type { ObjectView, Problem } from "../../../extensions/model-based/index.js";
import { damagesDisks, movesClocks } from "../../../nemesis/index.js";
import { objectsThreshold } from "../../common/objects.js";
import type { ZooKeeperSettings } from "../index.js";
import { treeClient, type Memories } from "./client.js";
import { drawCreate, drawDelete, drawMulti, drawPath, drawReplacement, drawSession } from "./draws.js";
import { drawSetAcl, drawSetData, withSession } from "./draws.js";
import { anyVersion, root, transientModeOf, type ReadStep, type Write } from "./requests.js";
import { afterAnyRemovals, childrenOf, closeSession, descendantsOf, dueForRemoval, emptyTree } from "./tree.js";
import { listingOf, performWrite, statOf, znodeAt, type Tree, type Znode } from "./tree.js";

type Operation = ModelOperation<Tree>;

const write = (weight: number, draw: (choice: DrawContext<Tree>) => Write | undefined): Operation => ({
  kind: "write",
  weight,
  draw,
  step: (tree, input: Write) => afterAnyRemovals(tree).map((later) => performWrite(later, input)),
});

const stepOfRead =
  (answer: (tree: Tree, input: never) => JsonValue): Operation["step"] =>
  (tree, input) =>
    afterAnyRemovals(tree).map((later) => ({ output: answer(later, input as never) }));

function answerAt(tree: Tree, path: string, answer: (tree: Tree, znode: Znode) => JsonValue): JsonValue {
  const znode = znodeAt(tree, path);
  return znode === undefined ? "no node" : answer(tree, znode);
}

/** Audits leave such a read out, because `read-tree` sends it for each znode. */
const readOfZnode = (answer: (tree: Tree, znode: Znode) => JsonValue): Operation => ({
  kind: "read",
  draw: drawPath,
  step: stepOfRead((tree, path: string) => answerAt(tree, path, answer)),
  audit: () => [],
});

const dataOf = (tree: Tree, znode: Znode): JsonValue => ({ data: znode.data, stat: statOf(tree, znode) });

const multiRead = (tree: Tree, steps: readonly ReadStep[]): JsonValue =>
  steps.map(({ of, path }) => answerAt(tree, path, of === "data" ? dataOf : () => childrenOf(tree, path)));

const operations: Readonly<Record<string, Operation>> = {
  "read-tree": { kind: "read", step: stepOfRead(listingOf) },
  exists: readOfZnode(statOf),
  "get-data": readOfZnode(dataOf),
  "get-acl": readOfZnode((tree, znode) => ({ users: znode.users, stat: statOf(tree, znode) })),
  "get-children": readOfZnode((tree, znode) => ({ children: childrenOf(tree, znode.path), stat: statOf(tree, znode) })),
  // A server counts in its table of all znodes, so this also shows a znode that no parent lists.
  "count-descendants": { ...readOfZnode((tree, { path }) => descendantsOf(tree, path).length), audit: () => [root] },
  "multi-read": {
    kind: "read",
    draw: (choice): readonly ReadStep[] =>
      Array.from({ length: 3 }, () => ({ of: choice.random.pick(["data", "children"]), path: drawPath(choice) })),
    step: stepOfRead(multiRead),
  },
  // Audits leave this out, because the session would have to move to each server.
  "get-ephemerals": {
    kind: "read",
    weight: 0.5,
    draw: drawSession,
    step: stepOfRead(({ znodes }, session: number) =>
      znodes.filter(({ owner }) => owner === session).map(({ path }) => path),
    ),
    audit: () => [],
  },

  create: {
    ...write(8, (choice) => {
      const request = drawCreate(choice);
      return request && withSession(choice, request);
    }),
    audit: (choice) => (choice.state.znodes.length === 0 ? [drawCreate(choice) ?? null] : []),
  },
  "set-data": {
    ...write(3, drawSetData),
    // The reads that follow must show this write, even if the draws have changed nothing.
    audit: ({ unique }) => [{ action: "set-data", path: root, version: anyVersion, data: String(unique) }],
  },
  "set-acl": write(2, drawSetAcl),
  delete: write(4, drawDelete),
  multi: write(3, drawMulti),
  "replace-subtree": write(1, drawReplacement),
  "close-session": {
    kind: "write",
    draw: (choice) => (choice.state.znodes.some(({ owner }) => owner !== null) ? drawSession(choice) : undefined),
    step: (tree, session: number) => afterAnyRemovals(tree).map((later) => closeSession(later, session)),
  },
  // Waiting for removals changes nothing, but counts as a write, because the removed znodes must stay away from then on.
  "await-removals": {
    kind: "write",
    weight: 0,
    step: (tree) =>
      afterAnyRemovals(tree)
        .filter((later) => dueForRemoval(later).length === 0)
        .map((state) => ({ state, output: listingOf(state) })),
    audit: () => [null],
  },

  "replica-tree": {
    kind: "replica-read",
    step: stepOfRead((tree) => ({ hasCaughtUp: true, znodes: listingOf(tree) })),
    hasCaughtUp: (seen: { readonly hasCaughtUp: boolean }) => seen.hasCaughtUp,
  },
};

/** The reasons for which the models give an object up. */
const limitations = {
  unsynced: "with forceSync=no, a power cut may lose data",
  damagedFile: "ZooKeeper does not promise to notice a damaged file",
  movedClock: "a TTL counts from the time of day of the leader that wrote the znode, and a fault has moved a clock",
} as const;

type Settings = Pick<ZooKeeperSettings, "forceSync">;

function excuseOf(problem: Problem, { states, faultsOfRun }: ObjectView<Tree>, { forceSync }: Settings): string | null {
  const faults = [...faultsOfRun];
  if (forceSync === "no" && faultsOfRun.has("power-cut")) return limitations.unsynced;
  if (faults.some(damagesDisks)) return limitations.damagedFile;

  const waitsInVain = problem.kind === "unanswered operation" && problem.function === "await-removals";
  const mayWaitForTtl = states.some(({ znodes }) => znodes.some(({ path }) => transientModeOf(path) === "expiring"));
  if (waitsInVain && mayWaitForTtl && faults.some(movesClocks)) return limitations.movedClock;
  return null;
}

export function zooKeeperModels(thresholds: Thresholds, settings: Settings): readonly ObjectModel[] {
  const objects = thresholds[objectsThreshold] ?? 0;
  if (objects === 0) return [];

  const memories: Memories = new Map();
  const tree: ObjectModel<Tree> = {
    name: "tree",
    objects,
    initial: emptyTree,
    operations,
    connect: (address) => treeClient(address, memories),
    excuse: (problem, object) => excuseOf(problem, object, settings),
    limitations: Object.values(limitations),
    avoids: ["ZooKeeper 3.9.6 may delete a persistent znode that has just replaced an empty container"],
  };
  return [tree];
}
