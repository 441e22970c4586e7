// Draws the requests for a tree. Most of them fit its state, and some name a wrong version or an absent znode.
import type { DrawContext } from "../../../extensions/model-based/index.js";
import { movesClocks } from "../../../nemesis/index.js";
import { anyVersion, childOf, root, transientModeOf } from "./requests.js";
import type { Check, Create, Delete, Mode, SetAcl, SetData, Step, Users, Write } from "./requests.js";
import { descendantsOf, performWrite, znodeAt, type Tree } from "./tree.js";

type Choice = DrawContext<Tree>;

const maxZnodes = 8;
/** Each transient znode doubles the states in which the tree may be. */
const maxTransientZnodes = 2;
const maxStepsOfMulti = 4;

/** The few names that znodes share, so that a new znode often meets what a deleted one of that name has left behind. */
const reusedNames = ["a", "b", "c"];

export function drawPath({ state, random }: Choice): string {
  const path = state.znodes.length === 0 ? root : random.pick(state.znodes).path;
  return random.chance(0.1) ? childOf(path, random.pick(reusedNames)) : path;
}

function drawVersion({ random }: Choice, present = 0): number {
  return random.pickWeighted([
    [present, 5],
    [anyVersion, 3],
    [present + 1, 1],
    [Math.max(0, present - 1), 1],
  ]);
}

const drawData = ({ random, unique }: Choice): string => (random.chance(0.1) ? "" : String(unique));

/** A server keeps each distinct access list once, and counts its uses. So some lists are shared, and some are new. */
const drawUsers = ({ random, unique }: Choice): Users => random.pick([[], [], ["shared"], [`user-${unique}`]]);

/** Draws the session that is in use, or now and then the one that was closed last. */
export function drawSession({ state, random }: Choice): number {
  const lastClosed = Math.max(0, ...state.closedSessions);
  return lastClosed > 0 && random.chance(0.1) ? lastClosed : lastClosed + 1;
}

function drawMode({ states, random, faultsOfRun }: Choice, isInMulti: boolean): Mode {
  const transientCounts = states.map(({ znodes }) => znodes.filter(({ path }) => transientModeOf(path)).length);
  const transientWeight = Math.max(...transientCounts) < maxTransientZnodes ? 1 : 0;
  const hasTrueClocks = ![...faultsOfRun].some(movesClocks);

  return random.pickWeighted<Mode>([
    ["persistent", 6],
    ["ephemeral", 2],
    ["ttl", 1],
    ["container", 2 * transientWeight],
    ["expiring", hasTrueClocks ? transientWeight : 0],
    // An abandoned znode needs a session of its own, so it cannot be a part of a multi.
    ["abandoned", isInMulti ? 0 : transientWeight],
  ]);
}

function persistent(choice: Choice, path: string): Create {
  const content = { data: drawData(choice), users: drawUsers(choice) };
  return { action: "create", path, mode: "persistent", isSequential: false, ...content };
}

export function drawCreate(choice: Choice, isInMulti = false): Create | undefined {
  const { state, random, unique } = choice;
  if (state.znodes.length === 0) return persistent(choice, root);
  if (state.znodes.length >= maxZnodes) return undefined;

  // A container is of interest only once it has had a child.
  const unused = state.znodes.find(({ path, creations }) => transientModeOf(path) === "container" && creations === 0);
  const parent = unused !== undefined && random.chance(0.5) ? unused.path : drawPath(choice);

  const mode = drawMode(choice, isInMulti);
  const isSequential = mode !== "container" && random.chance(0.3);
  // The path of a transient znode is never used again, because of the bug that model.ts names under `avoids`.
  const name = transientModeOf(mode) === undefined ? random.pick(reusedNames) : `${mode}-${unique}-`;
  return { ...persistent(choice, childOf(parent, name)), mode, isSequential };
}

function drawVersioned(choice: Choice, field: "version" | "aversion"): Pick<Check, "path" | "version"> {
  const path = drawPath(choice);
  return { path, version: drawVersion(choice, znodeAt(choice.state, path)?.[field]) };
}

export const drawDelete = (choice: Choice): Delete => ({ action: "delete", ...drawVersioned(choice, "version") });

const drawCheck = (choice: Choice): Check => ({ action: "check", ...drawVersioned(choice, "version") });

export const drawSetData = (choice: Choice): SetData => ({
  action: "set-data",
  ...drawVersioned(choice, "version"),
  data: drawData(choice),
});

export const drawSetAcl = (choice: Choice): SetAcl => ({
  action: "set-acl",
  ...drawVersioned(choice, "aversion"),
  users: drawUsers(choice),
});

/** Sends the write through a lasting session if it creates an ephemeral znode. */
export function withSession(choice: Choice, write: Write): Write {
  const steps = write.action === "multi" ? write.steps : [write];
  const needsSession = steps.some((step) => step.action === "create" && step.mode === "ephemeral");
  return needsSession ? { ...write, session: drawSession(choice) } : write;
}

/** Each step is drawn for the state that those before it leave. */
export function drawMulti(choice: Choice): Write {
  const { random } = choice;
  const draws = [(next: Choice) => drawCreate(next, true) ?? drawDelete(next), drawSetData, drawDelete, drawCheck];
  const steps: Step[] = [];

  for (let left = random.integer(1, maxStepsOfMulti); left > 0; left -= 1) {
    const { state } = performWrite(choice.state, { action: "multi", steps });
    steps.push(random.pick<(next: Choice) => Step>(draws)({ ...choice, state, states: [state, ...choice.states] }));
  }
  return withSession(choice, { action: "multi", steps });
}

/**
 * Deletes a subtree, which may be the whole tree, and mostly creates it again in the same multi. ZooKeeper writes its
 * snapshots while it serves, so a snapshot may hold a part of such a multi, and a restart must then replay it correctly.
 */
export function drawReplacement(choice: Choice): Write | undefined {
  const { state, random } = choice;
  if (state.znodes.length === 0) return undefined;

  const top = random.pick(state.znodes);
  const subtree = [top, ...descendantsOf(state, top.path)];
  const deletions = subtree.toReversed().map(({ path, version }): Step => ({ action: "delete", path, version }));

  const lasting = subtree.filter(({ path }) => !path.split("/").some((name) => transientModeOf(name)));
  const creations = random.chance(0.8) ? lasting.map(({ path }) => persistent(choice, path)) : [];

  // A last step that is refused makes the leader take back all the others.
  const refused: readonly Step[] = random.chance(0.2) ? [{ action: "check", path: "/absent", version: 0 }] : [];
  return { action: "multi", steps: [...deletions, ...creations, ...refused] };
}
