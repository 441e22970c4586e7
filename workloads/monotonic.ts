// Tests real-time order across keys. A writer raises the keys of a chain to its version, each after
// the previous one was acknowledged. Readers go the other way. After a client sees a version at one
// key, all earlier keys must have at least that version, even in other groups.
import { keysIn, sequencesOf, type CheckerResult, type Recorded } from "../checker/index.js";
import type { JsonValue } from "../cluster/index.js";
import { judgeDerived } from "./derived.js";
import { chainsOf } from "./keys.js";
import { objectWorkload } from "./object-workload.js";
import { numberIn, objectText, swap, swapsThat, transitionsOf, type Change, type Steps } from "./objects.js";
import { wholeNumber } from "./options.js";
import { checkRising } from "./rising.js";
import type { Workload } from "./workload.js";

/** Raises each key to a new version. Stops at a higher version or an uncertain answer. */
function* raise(keys: readonly string[], version: number): Steps {
  let generation: number | null = null;
  const change: Change = ({ made, rest }) => {
    if ((numberIn(rest) ?? Infinity) >= version) return null;
    // After a late put the key belongs to another generation of the chain.
    generation ??= made;
    return made === generation ? objectText(made, `${version}`) : null;
  };
  for (const key of keys) if (!(yield* swap(key, change))) return;
}

function judgeChains(chains: readonly (readonly string[])[], run: Recorded): CheckerResult {
  const places = new Map<JsonValue, { readonly chain: number; readonly position: number }>();
  for (const [chain, keys] of chains.entries())
    for (const [position, key] of keys.entries()) places.set(key, { chain, position });
  const observations = transitionsOf(sequencesOf(run).operations, numberIn).flatMap((one) => {
    const [key, made] = one.object;
    const place = places.get(key);
    if (place === undefined || one.effect !== "done") return [];
    return { ...one, object: [place.chain, made] as const, position: place.position };
  });
  const raised = swapsThat(observations, "done").length;
  const rising = checkRising("monotonic", "stale read", "at version", observations);
  const message = `Keys were raised ${raised} times, and ${rising.compared} answers were compared with earlier answers of their chain.`;
  const details = { raised, observations: observations.length, compared: rising.compared };
  return judgeDerived("monotonic", [rising], { done: raised, what: "rise of a version", message, details });
}

export const monotonic: Workload = objectWorkload({
  name: "monotonic",
  description:
    "Each key holds a version, and keys form chains across the groups. A writer raises the first key of a chain by cas, and each further key when the one before is acknowledged. Readers read a chain in the opposite direction.",
  readShare: 0.45,
  options: [wholeNumber("chain_keys", 4, [1, 100], "keys of one chain")],
  keysOfObject: (own) => own("chain_keys"),
  empty: () => "0",
  checker: {
    name: "monotonic",
    question: "whether each answer is at least as new as what the key, or a later key of its chain, had already shown",
    check(run) {
      // A stored history does not name its chains, so each key stands alone there.
      const used = keysIn(sequencesOf(run).operations);
      const keys = run.setup?.keys ?? used.flatMap(({ key }) => (typeof key === "string" ? key : []));
      return judgeChains(chainsOf(keys, Number(run.setup?.options["chain_keys"] ?? 1)), run);
    },
  },
  writer() {
    let version = 0;
    return (_first, _known, keys) => raise(keys, (version += 1));
  },
});
