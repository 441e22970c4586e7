// Finds the files that a compose project declares, but that its model (model.ts) does not show: Compose merges included
// files and each `env_file` into the model, and drops the secrets that no active service uses.
import { dirname, resolve } from "node:path";
import { parseAllDocuments } from "yaml";
import { readText } from "../../../cluster/index.js";
import { interpolate } from "../../../common/index.js";

export interface ReferencedFiles {
  /** The compose files, with those that `include` and `extends` name, and the files of `label_file`. */
  readonly definitions: Set<string>;
  /** The files of variables. The value is false if only services that do not start read the file. */
  readonly envFiles: Map<string, boolean>;
  /** The files of `secrets:`. */
  readonly secretFiles: Set<string>;
}

type Fields = Readonly<Record<string, unknown>>;

/** The fields of a mapping. Anything else has none. */
const fieldsOf = (value: unknown): Fields => (typeof value === "object" && value !== null ? { ...value } : {});

/** The paths in a field that holds one path, or a list of paths or of mappings with a `path`. */
function pathsIn(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  if (Array.isArray(value)) return value.flatMap(pathsIn);
  return value === undefined || value === null ? [] : pathsIn(fieldsOf(value)["path"]);
}

/**
 * Follows the references of the compose `files`, and returns absolute paths.
 *
 * @param variables The variables that a path may refer to.
 * @param isActive Says whether a service with a profile starts.
 */
export function referencedFilesOf(
  files: readonly string[],
  variables: Readonly<Record<string, string | undefined>>,
  isActive: (service: string) => boolean,
): ReferencedFiles {
  const found: ReferencedFiles = { definitions: new Set(), envFiles: new Map(), secretFiles: new Set() };

  /** Reads a compose file, whose relative paths start at `folder`. */
  const visit = (file: string, folder: string): void => {
    if (found.definitions.has(file)) return;
    found.definitions.add(file);
    const resolved = (field: unknown) => pathsIn(field).map((path) => resolve(folder, interpolate(path, variables)));

    for (const document of parseAllDocuments(readText(file) ?? "", { merge: true, logLevel: "silent" })) {
      const { include, services, secrets } = fieldsOf(document.toJS({ maxAliasCount: -1 }));

      for (const entry of [include ?? []].flat()) {
        const paths = resolved(entry);
        const [includedFolder = dirname(paths[0] ?? file)] = resolved(fieldsOf(entry)["project_directory"]);
        for (const path of paths) visit(path, includedFolder);

        const envFiles = resolved(fieldsOf(entry)["env_file"] ?? resolve(includedFolder, ".env"));
        for (const path of envFiles) found.envFiles.set(path, true);
      }

      for (const [name, definition] of Object.entries(fieldsOf(services))) {
        const service = fieldsOf(definition);
        const starts = service["profiles"] === undefined || isActive(name);
        for (const path of resolved(service["env_file"]))
          found.envFiles.set(path, starts || found.envFiles.get(path) === true);
        for (const path of resolved(service["label_file"])) found.definitions.add(path);
        for (const path of resolved(fieldsOf(service["extends"])["file"])) visit(path, dirname(path));
      }

      const secretFiles = Object.values(fieldsOf(secrets)).flatMap((secret) => resolved(fieldsOf(secret)["file"]));
      for (const path of secretFiles) found.secretFiles.add(path);
    }
  };

  // The paths in all files that Compose merges start at the folder of the first.
  for (const file of files) visit(resolve(file), dirname(resolve(files[0] ?? "")));
  return found;
}
