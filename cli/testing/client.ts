// A client of one line, for dry runs.

/** The options for a client that answers `describe` with these functions. */
export const clientWith = (...functions: readonly string[]): readonly string[] => {
  const answer = JSON.stringify({ id: 1, ok: { functions } });
  return ["--client", `read request; echo '${answer}'`, "--nemesis", "none"];
};
