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

const ownNames = new Set<string>();

/** Installs an extension of the user, which another process has only if it loads the same code. */
export function addOwnExtension(extension: NamedExtension): void {
  ownNames.add(extension.name);
  addExtensions([extension]);
}

/** The names of the installed extensions that do not come with Minos, in the order of the alphabet. */
export const ownExtensionNames = (): readonly string[] => [...ownNames].toSorted();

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

/** A row that an extension adds to an ordered table of the base. */
export interface AddedRow<Value> {
  readonly name: string;
  readonly value: Value;
  /** The name of the row before which this one stands. If the table has no such row, this one comes last. */
  readonly comesBefore?: string | undefined;
}

/**
 * Returns an ordered table of the base with the rows of the extensions at their places. Throws an Error if two rows have
 * the same name, because one of them would silently hide the other.
 *
 * @param plural What the rows are, such as "causes", for the message of that error.
 */
export function withAddedRows<Value>(
  plural: string,
  standard: readonly (readonly [name: string, value: Value])[],
  added: readonly AddedRow<Value>[],
): ReadonlyMap<string, Value> {
  const rows = [...standard];
  for (const { name, value, comesBefore } of added) {
    if (rows.some(([other]) => other === name)) throw new Error(`two ${plural} are named ${name}; rename yours`);

    const place = rows.findIndex(([other]) => other === comesBefore);
    rows.splice(place < 0 ? rows.length : place, 0, [name, value]);
  }
  return new Map(rows);
}
