// Adds what `minos init` has found to a compose.minos.yml that the user has begun, for example to take a mount away.
// All that the user has written stays, with its comments and with tags such as `!reset`.
import { isMap, isScalar, parseDocument, type YAMLMap } from "yaml";

/** Each scalar stays as it was written. Otherwise the mode `0440` would become the number 440. */
const asText = { schema: "failsafe", logLevel: "silent" } as const;

const isEmpty = (node: unknown): boolean =>
  node == null || (isScalar(node) && node.tag === undefined && node.type === "PLAIN" && !node.value);

/** Gives `own` the entries that it lacks, at any depth. Returns false if one of its own entries was in the way. */
function addMissing(own: YAMLMap, added: YAMLMap): boolean {
  let isComplete = true;
  for (const pair of added.items) {
    const key = isScalar(pair.key) ? pair.key.value : pair.key;
    const existing: unknown = own.get(key, true);

    if (isMap(existing) && isMap(pair.value) && existing.tag !== "!reset") {
      isComplete = addMissing(existing, pair.value) && isComplete;
    } else if (isEmpty(existing)) {
      own.delete(key);
      own.add(pair);
      // The added entries have comments, for which a map in braces has no room.
      own.flow = false;
    } else {
      isComplete = false;
    }
  }
  own.flow &&= own.items.every(({ value }) => !isMap(value) || value.flow === true);
  return isComplete;
}

/** Merges two texts of YAML maps. `isComplete` is false if the first has kept a value that the second would have set. */
export function withAdded(ownText: string, addedText: string): { readonly text: string; readonly isComplete: boolean } {
  const own = parseDocument(ownText, asText);
  const { contents: added } = parseDocument(addedText, asText);
  if (!isMap(added)) return { text: ownText, isComplete: true };
  // The file is empty, or has only comments.
  if (!isMap(own.contents)) return { text: [ownText, addedText].filter(Boolean).join("\n"), isComplete: true };

  const isComplete = addMissing(own.contents, added);
  return { text: own.toString({ lineWidth: 0 }), isComplete };
}
