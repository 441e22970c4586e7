// The kinds of tests. A file is called NAME[.KIND][.nightly].test.ts; CONTRIBUTING.md explains each kind.

/** The kinds that use the real clock. By day, their files run one at a time, with nothing beside them. */
export const realKinds = ["local", "e2e", "browser", "docker", "systems"] as const;

/** `unit` holds every file that names no real kind, so also the property tests. */
export const kinds = ["unit", ...realKinds] as const;

export type Kind = (typeof kinds)[number];

const filesOf = (kind: Kind): string[] => [`**/*.${kind}.test.ts`, `**/*.${kind}.nightly.test.ts`];

/** The patterns that select a kind's files. Each test file belongs to exactly one kind at night. */
export function patternsOf(kind: Kind, isNightly: boolean): { include: string[]; exclude: string[] } {
  const ignored = ["**/node_modules/**", "dist/**", "store/**", ".cache/**"];
  if (!isNightly) ignored.push("**/*.nightly.test.ts");
  return kind === "unit"
    ? { include: ["**/*.test.ts"], exclude: [...ignored, ...realKinds.flatMap(filesOf)] }
    : { include: filesOf(kind), exclude: ignored };
}
