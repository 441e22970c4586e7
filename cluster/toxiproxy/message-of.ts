// The proxy server runs as a process of its own and is bundled into one file, so it imports nothing from common/.

/** Returns the message of an Error, or any other thrown value as text. */
export const messageOf = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown));
