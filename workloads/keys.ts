// Chooses the names of keys: `k0`, `k1`, and so on. A sharded system assigns each key to one group of nodes, usually by
// a hash. The first few names might leave a group idle, so names are skipped until all groups have an equal share.
import type { GroupLayout, JsonValue } from "../cluster/index.js";
import type { WorkloadOptions } from "./workload.js";

/** The keys of a workload that has the cluster to itself begin with this. */
export const defaultKeyPrefix = "k";

/** A search for keys gives up after this many names. A system that assigns none of them to some group has a bug. */
const maxCandidates = 100_000;

/**
 * Picks `count` keys from `k0`, `k1`, … so that group sizes differ by at most one. Throws if a
 * group serves none of the names.
 */
export function spreadKeys(
  count: number,
  groups: readonly GroupLayout[],
  groupOfKey: (key: JsonValue) => number,
  keyPrefix = defaultKeyPrefix,
): readonly string[] {
  const maxKeysInGroup = Math.ceil(count / groups.length);
  // If the keys do not divide evenly, this many groups get one key more than the others.
  const remainder = count % Math.max(1, groups.length);
  /** By group: how many more keys it may get. */
  const roomByGroup = new Map(groups.map(({ group }) => [group, maxKeysInGroup]));

  const keys: string[] = [];
  for (let candidate = 0; candidate < maxCandidates && keys.length < count; candidate += 1) {
    const key = `${keyPrefix}${candidate}`;
    const group = groupOfKey(key);
    const room = groups.length === 0 ? 1 : (roomByGroup.get(group) ?? 0);
    if (room === 0) continue;

    // If the keys do not divide evenly, only `remainder` groups may reach the maximum.
    const fullGroups = [...roomByGroup.values()].filter((keysLeft) => keysLeft === 0).length;
    const wouldBeExtraKey = remainder > 0 && room === 1;
    if (wouldBeExtraKey && fullGroups >= remainder) continue;

    roomByGroup.set(group, room - 1);
    keys.push(key);
  }

  if (keys.length < count) throw new Error(`${count} keys cannot be spread evenly over ${groups.length} groups`);
  return keys;
}

/** Splits keys into consecutive lists of this length. The last one may be shorter. */
export const chainsOf = <Key>(keys: readonly Key[], length: number): readonly (readonly Key[])[] =>
  Array.from({ length: Math.ceil(keys.length / length) }, (_, index) =>
    keys.slice(index * length, (index + 1) * length),
  );

/**
 * For loads that replace keys. Returns a function that takes a key, and gives the next unused name which the same group
 * serves.
 */
export function keySuccessors(
  keys: readonly string[],
  { groupOfKey, keyPrefix = defaultKeyPrefix }: Pick<WorkloadOptions, "groupOfKey" | "keyPrefix">,
): (key: string) => string {
  let lastNumber = Math.max(0, ...keys.map((key) => Number(key.slice(keyPrefix.length))));
  return (key) => {
    const group = groupOfKey(key);
    for (let tries = 0; tries < maxCandidates; tries += 1) {
      lastNumber += 1;
      const candidate = `${keyPrefix}${lastNumber}`;
      if (groupOfKey(candidate) === group) return candidate;
    }
    throw new Error(
      `Minos tried ${maxCandidates} key names, but the system assigns none of them to group ${group}; check its groupOfKey`,
    );
  };
}
