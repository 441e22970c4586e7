// Says to which extension a file belongs. The test commands need this in a copy that lacks extensions, so it must not import
// their list (without-extensions.ts).

/** The extensions that stay outside of `extensions/`, by their folders. */
const foldersElsewhere = ["system", "docker/compose"];

/** The folder of the extension to which a file belongs, or undefined for a file of the base. */
export function folderOfExtension(path: string): string | undefined {
  return (
    foldersElsewhere.find((folder) => path.startsWith(`${folder}/`)) ?? /^extensions\/[\w-]+(?=\/)/.exec(path)?.[0]
  );
}

/** The name of the extension to which a file belongs, which is that of its folder. */
export const extensionOf = (path: string): string | undefined => folderOfExtension(path)?.split("/").at(-1);
