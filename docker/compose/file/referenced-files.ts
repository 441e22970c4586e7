// Finds the files that a compose project declares, but that its model (model.ts) does not show: Compose merges included
// files and each `env_file` into the model, and drops the secrets that no active service uses.
import { homedir } from "node:os";
import { dirname, isAbsolute, join, resolve } from "node:path";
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
  /** What the services build from or mount. The model shows these more exactly, but only with Compose's help. */
  readonly sources: Set<string>;
  /** Whether a file has `x-minos.client`. */
  hasClientService: boolean;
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

/** The paths that a service builds from or mounts, as it writes them. `expand` fills in the variables. */
function sourcesOf({ build, volumes }: Fields, expand: (text: string) => string): readonly string[] {
  const mounts = Object.values(fieldsOf(volumes)).flatMap((mount) =>
    typeof mount === "string"
      ? (/^(.+?):/.exec(expand(mount))?.[1] ?? [])
      : pathsIn(fieldsOf(mount)["source"]).map(expand),
  );
  if (build === undefined) return mounts;

  const { context = build, dockerfile, additional_contexts: further } = fieldsOf(build);
  const [root = "."] = pathsIn(context).map(expand);
  const dockerfiles = pathsIn(dockerfile)
    .map(expand)
    .map((path) => (isAbsolute(path) ? path : join(root, path)));
  // In a list, each further context is written as NAME=PATH.
  const contexts = pathsIn(Object.values(fieldsOf(further))).map((text) => expand(text).replace(/^[\w-]+=/, ""));
  return [...mounts, root, ...dockerfiles, ...contexts];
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
  const found: ReferencedFiles = {
    definitions: new Set(),
    envFiles: new Map(),
    secretFiles: new Set(),
    sources: new Set(),
    hasClientService: false,
  };
  const expand = (text: string): string => interpolate(text, variables).replace(/^~(?=\/)/, () => homedir());

  /** Reads a compose file, whose relative paths start at `folder`. */
  const visit = (file: string, folder: string): void => {
    if (found.definitions.has(file)) return;
    found.definitions.add(file);
    const resolved = (field: unknown) => pathsIn(field).map((path) => resolve(folder, expand(path)));

    for (const document of parseAllDocuments(readText(file) ?? "", { merge: true, logLevel: "silent" })) {
      const {
        include,
        services,
        secrets,
        configs,
        volumes,
        "x-minos": extension,
      } = fieldsOf(document.toJS({ maxAliasCount: -1 }));
      found.hasClientService ||= "client" in fieldsOf(extension);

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
        // Each step of `pre_start` is a container with files of its own.
        for (const container of [service, ...Object.values(fieldsOf(service["pre_start"])).map(fieldsOf)]) {
          for (const path of resolved(container["env_file"]))
            found.envFiles.set(path, starts || found.envFiles.get(path) === true);
          for (const path of sourcesOf(container, expand)) found.sources.add(resolve(folder, path));
          for (const path of resolved(container["label_file"])) found.definitions.add(path);
        }
        for (const path of resolved(fieldsOf(service["extends"])["file"])) visit(path, dirname(path));
      }

      const secretFiles = Object.values(fieldsOf(secrets)).flatMap((secret) => resolved(fieldsOf(secret)["file"]));
      for (const path of secretFiles) found.secretFiles.add(path);

      const configFiles = Object.values(fieldsOf(configs)).map((config) => fieldsOf(config)["file"]);
      const devices = Object.values(fieldsOf(volumes)).map(
        (volume) => fieldsOf(fieldsOf(volume)["driver_opts"])["device"],
      );
      for (const path of resolved([...configFiles, ...devices])) found.sources.add(path);
    }
  };

  // The paths in all files that Compose merges start at the folder of the first.
  for (const file of files) visit(resolve(file), dirname(resolve(files[0] ?? "")));
  return found;
}
