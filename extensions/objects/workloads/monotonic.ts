// The workload `monotonic` tests real-time order across keys. Keys form chains, and each key holds a version. A writer
// raises the keys of a chain to its version, each after the previous one was acknowledged. Readers go the other way:
//
//   writer:  k0 = 7, then k1 = 7, then k2 = 7
//   reader:  k2, then k1, then k0
//
// After a client has seen a version at one key, all earlier keys of the chain must have at least that version, even if
// other groups of nodes serve those keys.
import { keysIn, listsOf, type CheckerResult, type Recorded } from "../../../checker/index.js";
import type { JsonValue } from "../../../cluster/index.js";
import { judgeDerived } from "./derived.js";
import { chainsOf, wholeNumber, type Workload } from "../../../workloads/index.js";
import { objectWorkload } from "./object-workload.js";
import { parseNumber, objectText, swap, swapsWithEffect, transitionsOf, type Change, type Steps } from "./objects.js";
import { checkRising, type Observation } from "./rising.js";

/**
 * Raises the keys of a chain to a new version, one after another. Stops at a key that already has this version or a
 * higher one, and at an outcome other than `ok`.
 */
function* raise(keys: readonly string[], version: number): Steps {
  /** The object id of the chain's first key, once the writer has seen it. */
  let chainObjectId: number | null = null;
  const change: Change = ({ objectId, content }) => {
    if ((parseNumber(content) ?? Infinity) >= version) return null;

    // All keys of a chain are created with one object id (objects.ts). A put that takes effect late may give one key
    // another id. That key no longer belongs to the chain, so the writer stops there.
    chainObjectId ??= objectId;
    return objectId === chainObjectId ? objectText(objectId, `${version}`) : null;
  };

  for (const key of keys) {
    const isRaised = yield* swap(key, change);
    if (!isRaised) return;
  }
}

/** Checks that versions only rise. All keys of a chain count as one object, in which each key has its position. */
function judgeChains(chains: readonly (readonly string[])[], run: Recorded): CheckerResult {
  const locations = new Map<JsonValue, { readonly chain: number; readonly position: number }>();
  for (const [chain, keys] of chains.entries()) {
    for (const [position, key] of keys.entries()) locations.set(key, { chain, position });
  }

  const observations: Required<Observation>[] = [];
  for (const transition of transitionsOf(listsOf(run).operations, parseNumber)) {
    const [key, objectId] = transition.object;
    const location = locations.get(key);
    if (location === undefined || transition.effect !== "done") continue;
    observations.push({ ...transition, object: [location.chain, objectId], position: location.position });
  }
  const rising = checkRising("monotonic", "stale read", "at version", observations);

  const raised = swapsWithEffect(observations, "done").length;
  const message = `Keys were raised ${raised} times, and ${rising.compared} answers were compared with earlier answers of their chain.`;
  const details = { raised, observations: observations.length, compared: rising.compared };
  return judgeDerived("monotonic", [rising], {
    acknowledged: raised,
    changeName: "rise of a version",
    message,
    details,
  });
}

export const monotonic: Workload = objectWorkload({
  name: "monotonic",
  listing: { place: 90 },
  description:
    "This workload checks that clients see writes to different keys in the right order. Each key holds a " +
    "version number, and several keys from different groups form a chain.\n\n" +
    "A writer raises the first key of a chain with `cas`, and raises each further key once the one before is " +
    "acknowledged. Readers go through the chain backwards. A reader that sees version 5 in a later key must " +
    "therefore see at least 5 in the earlier keys.",
  readShare: 0.45,
  options: [wholeNumber("chain_keys", 4, [1, 100], "number of keys in a chain")],
  keysOfObject: (numberOption) => numberOption("chain_keys"),
  initialContent: () => "0",
  checker: {
    name: "monotonic",
    question: "whether each answer is at least as new as what the key, or a later key of its chain, had already shown",
    check(run) {
      // A stored history does not say which keys form a chain, so there each key counts as a chain of its own.
      const usedKeys = keysIn(listsOf(run).operations).map(({ key }) => key);
      const keys = run.setup?.keys ?? usedKeys.filter((key) => typeof key === "string");
      const chainLength = Number(run.setup?.options["chain_keys"] ?? 1);
      return judgeChains(chainsOf(keys, chainLength), run);
    },
  },
  writer() {
    let version = 0;
    return (_firstKey, _lastAnswer, keys) => {
      version += 1;
      return raise(keys, version);
    };
  },
});
