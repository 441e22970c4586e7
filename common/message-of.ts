/** The message of any thrown value. */
export const messageOf = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown));

/** Like `messageOf`, but says in plain words that a file is missing, where Node.js would begin with "ENOENT". */
export function plainMessageOf(thrown: unknown): string {
  const { code, path } = Object(thrown) as NodeJS.ErrnoException;
  return code === "ENOENT" && path !== undefined ? `${path} does not exist` : messageOf(thrown);
}
