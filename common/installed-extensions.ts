// The extensions that this process knows. The base imports none of them: each entry of Minos installs those that
// `extensions/list.ts` names, and a user's module may install further ones.
//
// Each folder of the base declares the members of an extension that it reads, in its `extension.ts`, and asks here for
// them. `library/extension.ts` joins these declarations into the one type `Extension`.

/** What every extension has. */
export interface NamedExtension {
  readonly name: string;
}

/** The installed extensions in the order of their names, or null until an entry has installed its list. */
let installed: readonly NamedExtension[] | null = null;

/** Makes extensions known to this process. The members of each are added to those of the same name that are there. */
export function addExtensions(extensions: readonly NamedExtension[]): void {
  const byName = new Map(installed?.map((extension) => [extension.name, extension]));
  for (const extension of extensions) byName.set(extension.name, { ...byName.get(extension.name), ...extension });

  // Seeds depend on this order, so it must not depend on which entry was loaded first.
  installed = [...byName.values()].toSorted((first, second) => (first.name < second.name ? -1 : 1));
}

/**
 * Installs the pieces of extensions that `minos-checker` has, which only judge a history. A piece never replaces a member
 * that is already there, because a program may import `minos-suite/checker` after `minos-suite`.
 */
export function addPieces(pieces: readonly NamedExtension[]): void {
  addExtensions([...pieces, ...(installed ?? [])]);
}

/**
 * The installed extensions in the order of their names, with the members that the caller's folder declares. Throws an
 * Error if nothing is installed yet, because a table without the extensions' rows could make a run valid by mistake.
 */
export function installedExtensions<Members extends object = object>(): readonly (NamedExtension & Partial<Members>)[] {
  if (installed === null)
    throw new Error("the extensions are not installed yet: import extensions/install.js before you ask for them");
  return installed as readonly (NamedExtension & Partial<Members>)[];
}

/**
 * Returns a function that gives a table with rows of the extensions. The table is made at the first call, and again
 * after a further extension has been installed.
 *
 * @example
 * ```ts
 * const allFamilies = fromExtensions((extensions: readonly NemesisExtension[]) => [
 *   ...standardFamilies,
 *   ...extensions.flatMap(({ families = [] }) => families),
 * ]);
 * ```
 */
export function fromExtensions<Members extends object, Table>(
  makeTable: (extensions: readonly (NamedExtension & Partial<Members>)[]) => Table,
): () => Table {
  let cached: { readonly extensions: readonly NamedExtension[]; readonly table: Table } | undefined;

  return () => {
    const extensions = installedExtensions<Members>();
    if (cached?.extensions !== extensions) cached = { extensions, table: makeTable(extensions) };
    return cached.table;
  };
}
