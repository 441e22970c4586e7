// The state of a tree of znodes, and what each request does to it.
import type { JsonValue } from "../../../cluster/index.js";
import { anyVersion, childOf, isDueForRemoval, nameOf, parentOf, root, sessionEnded } from "./requests.js";
import type { Create, Multi, Owner, Refusal, SetAcl, Stat, Step, Users, Write } from "./requests.js";

export type Znode = {
  readonly path: string;
  readonly data: string;
  readonly users: Users;
  readonly owner: Owner;
  readonly version: number;
  readonly aversion: number;
  /** How many children it has ever had. ZooKeeper numbers the next sequential child with this. */
  readonly creations: number;
};

export type Tree = {
  /** The znodes are in the order of their paths, so a parent comes before its children. */
  readonly znodes: readonly Znode[];
  readonly closedSessions: readonly number[];
};

export const emptyTree: Tree = { znodes: [], closedSessions: [] };

type Result = { readonly state: Tree; readonly output: JsonValue };

export const znodeAt = ({ znodes }: Tree, path: string): Znode | undefined =>
  znodes.find((znode) => znode.path === path);

export const descendantsOf = ({ znodes }: Tree, path: string): readonly Znode[] =>
  znodes.filter((znode) => znode.path !== path && znode.path.startsWith(childOf(path, "")));

export const childrenOf = ({ znodes }: Tree, parent: string): readonly string[] =>
  znodes.filter(({ path }) => path !== root && parentOf(path) === parent).map(({ path }) => nameOf(path));

export function statOf(tree: Tree, { path, data, owner, version, aversion, creations }: Znode): Stat {
  const numChildren = childrenOf(tree, path).length;
  const deletions = creations - numChildren;
  const cversion = creations + deletions;
  return { version, cversion, aversion, ephemeralOwner: owner, dataLength: data.length, numChildren };
}

/** All that a client can read of the tree, by the paths of the znodes. */
export const listingOf = (tree: Tree): JsonValue =>
  Object.fromEntries(
    tree.znodes.map((znode) => [znode.path, { data: znode.data, users: znode.users, stat: statOf(tree, znode) }]),
  );

const without = (tree: Tree, path: string): Tree => ({
  ...tree,
  znodes: tree.znodes.filter((znode) => znode.path !== path),
});

function withZnode(tree: Tree, znode: Znode): Tree {
  const znodes = [...without(tree, znode.path).znodes, znode];
  return { ...tree, znodes: znodes.toSorted((first, second) => (first.path < second.path ? -1 : 1)) };
}

export const dueForRemoval = (tree: Tree): readonly Znode[] =>
  tree.znodes.filter((znode) => isDueForRemoval(znode.path, statOf(tree, znode)));

/** The tree itself, and then each tree that ZooKeeper's own removals may have made of it by now. */
export function afterAnyRemovals(tree: Tree): readonly Tree[] {
  const trees = [tree, ...dueForRemoval(tree).flatMap(({ path }) => afterAnyRemovals(without(tree, path)))];
  const byPaths = new Map(trees.map((later) => [later.znodes.map(({ path }) => path).join(), later]));
  return [...byPaths.values()];
}

const sequenceDigits = 10;

function create(tree: Tree, request: Create, session: number | undefined): Result | Refusal {
  const { mode, data, users } = request;
  const parent = request.path === root ? null : znodeAt(tree, parentOf(request.path));
  if (parent === undefined) return "no node";

  const suffix = request.isSequential ? String(parent?.creations).padStart(sequenceDigits, "0") : "";
  const path = request.path + suffix;
  if (znodeAt(tree, path) !== undefined) return "node exists";
  if (parent !== null && parent.owner !== null) return "no children for ephemerals";

  const isEphemeral = mode === "ephemeral" || mode === "abandoned";
  const owner = isEphemeral ? (session ?? "other") : null;
  const znode: Znode = { path, data, users, owner, version: 0, aversion: 0, creations: 0 };

  const counted = parent === null ? tree : withZnode(tree, { ...parent, creations: parent.creations + 1 });
  const state = withZnode(counted, znode);
  return { state, output: { path, stat: statOf(state, znode) } };
}

function performStep(tree: Tree, step: Step | SetAcl, session: number | undefined): Result | Refusal {
  if (step.action === "create") return create(tree, step, session);

  const znode = znodeAt(tree, step.path);
  if (znode === undefined) return "no node";

  const version = step.action === "set-acl" ? znode.aversion : znode.version;
  if (step.version !== anyVersion && step.version !== version) return "bad version";

  if (step.action === "check") return { state: tree, output: null };
  if (step.action === "delete")
    return childrenOf(tree, step.path).length > 0 ? "not empty" : { state: without(tree, step.path), output: null };

  const changed =
    step.action === "set-acl"
      ? { ...znode, users: step.users, aversion: version + 1 }
      : { ...znode, data: step.data, version: version + 1 };
  return { state: withZnode(tree, changed), output: statOf(tree, changed) };
}

/** Each step sees the effects of those before it. If one is refused, none has an effect. */
function performMulti(tree: Tree, { steps }: Multi, session: number | undefined): Result {
  const answers: JsonValue[] = [];

  let state = tree;
  for (const [index, step] of steps.entries()) {
    const result = performStep(state, step, session);
    if (typeof result === "string") return { state: tree, output: { refusedStep: index, refusal: result } };

    state = result.state;
    // In a multi, not every kind of create answers with a Stat.
    answers.push(step.action === "create" ? (result.output as { readonly path: string }).path : result.output);
  }
  return { state, output: answers };
}

export function performWrite(tree: Tree, write: Write): Result {
  const { session } = write;
  if (session !== undefined && tree.closedSessions.includes(session)) return { state: tree, output: sessionEnded };
  if (write.action === "multi") return performMulti(tree, write, session);

  const result = performStep(tree, write, session);
  return typeof result === "string" ? { state: tree, output: result } : result;
}

export function closeSession(tree: Tree, session: number): Result {
  if (tree.closedSessions.includes(session)) return { state: tree, output: sessionEnded };

  const znodes = tree.znodes.filter(({ owner }) => owner !== session);
  return { state: { znodes, closedSessions: [...tree.closedSessions, session] }, output: null };
}
