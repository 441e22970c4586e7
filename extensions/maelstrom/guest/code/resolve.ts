// Finds the file that a `require` or an `import` means. Neither of the two available resolvers is enough by itself.
// That of Node.js is fast, but follows only the rules of `require`. That of esbuild also knows the rules of `import`
// and of TypeScript. So the one that fits the request is asked first, and the other if it fails.
import { existsSync, readFileSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, isAbsolute, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { orElse } from "../../../../common/index.js";
import { isTypeScript } from "./source.js";
import { esbuild } from "./tools.js";

/** A request to load a module. */
export interface Request {
  /** The name as the code has it, such as "./raft.js" or "lodash". */
  readonly name: string;
  /** The file that asks. */
  readonly from: string;
  readonly by: "require" | "import";
}

const endings = [".js", ".cjs", ".mjs", ".ts", ".cts", ".mts", ".tsx", ".json", ".node"];

function resolveWithNode({ name, from }: Request): string {
  return createRequire(from).resolve(name.startsWith("file:") ? fileURLToPath(name) : name);
}

/**
 * Lets esbuild bundle a file that has only this request, with all modules taken as empty, and looks at what it
 * imported.
 */
function resolveWithEsbuild({ name, from, by }: Request): string | undefined {
  const { metafile } = esbuild().buildSync({
    stdin: { contents: `${by}(${JSON.stringify(name)})`, resolveDir: dirname(from) },
    absWorkingDir: dirname(from),
    loader: Object.fromEntries(endings.map((ending) => [ending, "empty"])),
    platform: "node",
    mainFields: ["main"],
    conditions: ["module-sync"],
    bundle: true,
    metafile: true,
    write: false,
    logLevel: "silent",
  });
  const found = metafile.inputs["<stdin>"]?.imports.find(({ external }) => external !== true);
  return found && resolve(dirname(from), found.path);
}

/** Returns the absolute path of the module, or null if there is no such file. */
export function resolveFile(request: Request): string | null {
  const { name, from, by } = request;
  const isPath = /^(\.|file:)/.test(name) || isAbsolute(name);
  const needsEsbuild = isTypeScript(from) || (by === "import" && !isPath);
  const resolvers = needsEsbuild ? [resolveWithEsbuild, resolveWithNode] : [resolveWithNode, resolveWithEsbuild];

  for (const resolver of resolvers) {
    const file = orElse(undefined, () => resolver(request));
    if (file !== undefined) return file;
  }
  return null;
}

const scriptEnding = /\.[cm]?[jt]sx?$/;
/** A quoted name that begins with a dot, after `from`, `import` or `require`. */
const relativeImport = /\b(?:from|import|require)[\s(]*["'](\.[^"'\n]*)["']/g;

/**
 * Returns the files, and all that they import by relative paths. This only reads the text, so it misses computed names.
 */
export function withImports(files: readonly string[]): readonly string[] {
  const reached = new Set(files);
  for (const from of reached) {
    if (!scriptEnding.test(from) || !existsSync(from) || !statSync(from).isFile()) continue;

    for (const [, name = ""] of readFileSync(from, "utf8").matchAll(relativeImport)) {
      const file = resolveFile({ name, from, by: "require" });
      if (file !== null) reached.add(file);
    }
  }
  return [...reached];
}
