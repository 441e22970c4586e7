// Finds the file that a `require` or an `import` means.
import { existsSync, readFileSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, isAbsolute, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { orElse } from "../../../common/index.js";
import { isTypeScript } from "./source.js";
import { esbuild } from "./tools.js";

export interface Request {
  readonly name: string;
  /** The file that asks. */
  readonly from: string;
  readonly by: "require" | "import";
}

const endings = [".js", ".cjs", ".mjs", ".ts", ".cts", ".mts", ".tsx", ".json", ".node"];

function byNode({ name, from }: Request): string {
  return createRequire(from).resolve(name.startsWith("file:") ? fileURLToPath(name) : name);
}

/** Without a flag, Node.js resolves no `import` for another file. It also lacks the rules of TypeScript. */
function byEsbuild({ name, from, by }: Request): string | undefined {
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

/** Null if there is no such file. */
export function resolveFile(request: Request): string | null {
  const { name, from, by } = request;
  const isPath = /^(\.|file:)/.test(name) || isAbsolute(name);
  const ways = isTypeScript(from) || (by === "import" && !isPath) ? [byEsbuild, byNode] : [byNode, byEsbuild];
  for (const way of ways) {
    // If one way fails, the other may know the file.
    const file = orElse(undefined, () => way(request));
    if (file !== undefined) return file;
  }
  return null;
}

/** These files, and all that they import by relative paths. It only reads the text, so it misses computed names. */
export function withImports(files: readonly string[]): readonly string[] {
  const all = new Set(files);
  for (const from of all) {
    if (!/\.[cm]?[jt]sx?$/.test(from) || !existsSync(from) || !statSync(from).isFile()) continue;
    for (const [, name = ""] of readFileSync(from, "utf8").matchAll(
      /\b(?:from|import|require)[\s(]*["'](\.[^"'\n]*)["']/g,
    )) {
      const file = resolveFile({ name, from, by: "require" });
      if (file !== null) all.add(file);
    }
  }
  return [...all];
}
