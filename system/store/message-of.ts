// A copy of `messageOf` in `common/`. A patched store is built from a copy of the store's folder alone (`patch.ts`), so
// the sources that go into a build cannot import code from outside that folder.

/** The message of a thrown value. */
export const messageOf = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown));
