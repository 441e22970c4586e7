// Builds cli/only-check.ts into one script. Loading the chunks of dist/ and compiling them would take most of the start of
// `minos check`. A script can keep all that a check has compiled, while the compile cache of Node.js keeps only the top
// level of each module. The package holds no cache, because that would suit only one version of Node.js.
import { hash } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build, type BuildOptions, type Plugin } from "esbuild";

/** The script contains these packages, and so their licenses. */
const packages = ["commander", "valibot"];

/**
 * An index.ts imports its whole folder. This drops each module whose exports are unused. It does
 * not follow `import()`, because esbuild would keep what even a dropped module imports that way.
 */
const dropUnusedModules: Plugin = {
  name: "drop-unused-modules",
  setup(bundler) {
    bundler.onResolve({ filter: /./ }, ({ path, resolveDir, kind }) => {
      if (packages.includes(path) || (path.startsWith(".") && resolveDir.includes("/node_modules/commander")))
        return null;
      if (!path.startsWith(".") || kind === "dynamic-import") return { path, external: true, sideEffects: false };
      if (path === "./running.js") return { path, namespace: "left-out" };

      return {
        path: join(resolveDir, path.replace(/\.js$/, ".ts")),
        sideEffects: path.endsWith("/extensions/install.js"),
      };
    });
    // The `running.ts` of an extension has the members that only a run needs, and this bundle makes no run.
    bundler.onLoad({ filter: /./, namespace: "left-out" }, () => ({ contents: "export const running = {};" }));
  },
};

/**
 * The folder of the code cache, from the root of the package. A cache there has the owner of the code, and is removed
 * with it.
 */
const cacheFolder = "node_modules/.cache/minos-check";

/**
 * The module that stands for cli/only-check.ts in dist/.
 *
 * V8 compiles a function at its first call, so the cache is taken when a check has ended. V8 refuses a cache of another
 * version or of other flags, but of the source it compares only the length, so the file is named by the script's hash.
 * Where the cache cannot be read or written, a check does without it.
 *
 * Some modules of Node.js are slow to load and often not needed, so they wait for their first use.
 */
const wrapperOf = (
  scriptHash: string,
): string => `const load = process.getBuiltinModule("node:module").createRequire(import.meta.url);
const { mkdirSync, readFileSync, renameSync, writeFileSync } = load("node:fs");
const filename = import.meta.dirname + "/only-check.script";
const folder = import.meta.dirname + "/../../${cacheFolder}";
const cache = folder + "/${scriptHash}";
const attempt = (work) => { try { return work(); } catch { return undefined; } };

const cachedData = attempt(() => readFileSync(cache));
const script = new (load("node:vm").Script)(readFileSync(filename, "utf8"), { filename, cachedData });
if (script.cachedDataRejected !== false && process.argv[2] === "check" && !process.argv.includes("--help"))
  process.once("exit", () => attempt(() => {
    mkdirSync(folder, { recursive: true });
    const partial = cache + "." + load("node:crypto").randomUUID();
    writeFileSync(partial, script.createCachedData(), { flush: true });
    renameSync(partial, cache);
  }));

const lazy = ["node:child_process", "node:crypto", "node:v8", "node:zlib"];
const require = (name) => (lazy.includes(name) ? new Proxy({}, { get: (_, key) => load(name)[key] }) : load(name));
const module = { exports: {} };
script.runInThisContext()(module, require, import.meta);
export const { loadCommands, performInProcess } = module.exports;
`;

export async function buildCheck(common: BuildOptions, dist: string): Promise<void> {
  const folder = join(dist, "cli");
  const licenses = packages.map((name) => {
    const file = join(dist, "..", "node_modules", name, name === "valibot" ? "LICENSE.md" : "LICENSE");
    return `/* ${name}\n\n${readFileSync(file, "utf8").replaceAll("©", "(c)")}*/`;
  });
  const { metafile } = await build({
    ...common,
    entryPoints: { "cli/only-check": "./cli/only-check.ts" },
    outExtension: { ".js": ".script" },
    packages: "bundle",
    format: "cjs",
    define: { "import.meta": "importMeta" },
    banner: { js: '(function (module, require, importMeta) { "use strict";' },
    footer: { js: ["})", ...licenses].join("\n") },
    plugins: [dropUnusedModules],
    metafile: true,
  });
  // Only a run loads the parts of an extension. Only a user's module needs esbuild, and this bundle never gets one.
  const neverLoaded = ["/parts.js", "/command.js", "esbuild"];
  for (const { path, kind } of Object.values(metafile.outputs).flatMap(({ imports }) => imports))
    if (kind === "dynamic-import" && !neverLoaded.some((name) => path.endsWith(name)))
      throw new Error(`the bundle of minos check lacks ${path}: import it statically`);

  const script = readFileSync(join(folder, "only-check.script"));
  writeFileSync(join(folder, "only-check.js"), wrapperOf(hash("sha256", script)));
  rmSync(join(dist, "..", cacheFolder), { recursive: true, force: true });
}
