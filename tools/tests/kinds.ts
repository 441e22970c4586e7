// The kinds of tests. A file is called NAME[.KIND][.nightly].test.ts; test/README.md explains each kind.

/** The kinds that use the real clock. */
export const realKinds = ["local", "e2e", "browser", "docker", "systems"] as const;

/** `unit` holds every file that names no real kind, so also the property tests. */
export const kinds = ["unit", ...realKinds] as const;

export type Kind = (typeof kinds)[number];

/** The kind of a file of tests, by its name. */
export const kindOf = (file: string): Kind => realKinds.find((kind) => file.includes(`.${kind}.`)) ?? "unit";

/** The files of `rates` have measurements in place of tests, so only `npm run bench -- rates` runs them. */
export const projects = [...kinds, "rates"] as const;

export type Project = (typeof projects)[number];

const filesOf = (kind: Project): string[] => [`**/*.${kind}.test.ts`, `**/*.${kind}.nightly.test.ts`];

/** The patterns that select a project's files. Each test file belongs to exactly one project at night. */
export function patternsOf(kind: Project, isNightly: boolean): { include: string[]; exclude: string[] } {
  const ignored = ["**/node_modules/**", "dist/**", "results/**", ".cache/**"];
  if (!isNightly) ignored.push("**/*.nightly.test.ts");
  return kind === "unit"
    ? { include: ["**/*.test.ts"], exclude: [...ignored, ...realKinds.flatMap(filesOf), ...filesOf("rates")] }
    : { include: filesOf(kind), exclude: ignored };
}
