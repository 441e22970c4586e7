// The store is built from a copy of this folder alone (`patch.ts`), so its sources cannot import this from `common/`.

/** The message of a thrown value. */
export const messageOf = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown));
