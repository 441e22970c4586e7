// The model of one table of LevelDB. `atRisk` has each content that the table has had since its last sync, except the present one.
const names = ["a", "b", "c", "d", "e", "f"];
const maxUnsyncedWrites = 8;

/** A change is a name with its new value, or with null for a deletion. */
function changed(entries, changes) {
  const merged = Object.entries({ ...entries, ...Object.fromEntries(changes) });
  return Object.fromEntries(
    merged.filter(([, value]) => value !== null).toSorted(([first], [second]) => (first < second ? -1 : 1)),
  );
}

function writeOf(count, { isSynced }) {
  return {
    kind: "write",
    isAtomic: true,
    draw({ state, random, unique }) {
      if (!isSynced && state.atRisk.length >= maxUnsyncedWrites) return undefined;

      const first = random.integer(0, names.length - count);
      return names.slice(first, first + count).map((name) => [name, random.chance(0.2) ? null : unique]);
    },
    step: ({ entries, atRisk }, changes) => ({
      state: { entries: changed(entries, changes), atRisk: isSynced ? [] : [...atRisk, entries] },
    }),
  };
}

export const table = {
  name: "table",
  initial: { entries: {}, atRisk: [] },
  operations: {
    scan: { kind: "read", isAtomic: true, step: ({ entries }) => ({ output: entries }) },
    write: writeOf(1, { isSynced: false }),
    batch: writeOf(4, { isSynced: false }),
    "write-and-sync": writeOf(1, { isSynced: true }),
  },

  // A kill loses nothing, because LevelDB has handed each write to the kernel. A power cut leaves some prefix of the writes.
  afterCrash: (state, { kind }) =>
    kind === "power-cut" ? [state.entries, ...state.atRisk].map((entries) => ({ entries, atRisk: [] })) : [state],
};
