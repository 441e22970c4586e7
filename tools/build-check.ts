// Builds cli/only-check.ts into one script, with V8's code cache beside it. Compiling the script would take most of the
// start of `minos check` and `minos --help`. Unlike the compile cache of Node.js, this one also serves the first start.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type BuildOptions, type Plugin } from "esbuild";

/** The script contains these packages, and so their licenses. */
const packages = ["commander", "picocolors", "valibot"];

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
 * The module that stands for cli/only-check.ts in dist/. V8 ignores a cache of another version, or of other flags, and
 * then compiles the source. Some modules of Node.js are slow to load and often not needed, so they wait for their first use.
 */
const wrapper = `import { createRequire } from "node:module";
const load = createRequire(import.meta.url);
const { readFileSync } = load("node:fs");
const filename = load("node:url").fileURLToPath(new URL("only-check.script", import.meta.url));
const cachedData = readFileSync(new URL("only-check.cache", import.meta.url));
export const script = new (load("node:vm").Script)(readFileSync(filename, "utf8"), { filename, cachedData });
const lazy = ["node:child_process", "node:crypto", "node:v8", "node:zlib"];
const require = (name) => (lazy.includes(name) ? new Proxy({}, { get: (_, key) => load(name)[key] }) : load(name));
const module = { exports: {} };
script.runInThisContext()(module, require, import.meta);
export const { loadCommands, performInProcess } = module.exports;
`;

/** V8 compiles a function at its first call, so the cache is taken after a check of these files. */
const samples = {
  "registers.edn": `{:type :invoke, :f :write, :value [1 1], :process 0, :time 1}
{:type :ok, :f :write, :value [1 1], :process 0, :time 2}
{:type :invoke, :f :read, :value [1 nil], :process 0, :time 3}
{:type :ok, :f :read, :value [1 1], :process 0, :time 4}
`,
  "transactions.txt": "w(1,1,1,1)\nr(1,1,2,2)\n",
};

function writeCache(folder: string): void {
  const cache = join(folder, "only-check.cache");
  const program = `import { writeFileSync } from "node:fs";
    const [module, cache, ...files] = process.argv.slice(1);
    const { script, loadCommands, performInProcess } = await import(module);
    process.on("exit", () => writeFileSync(cache, script.createCachedData()));
    await performInProcess(await loadCommands(), ["check", ...files]);`;
  const temporary = mkdtempSync(join(tmpdir(), "minos-build-"));
  try {
    for (const [name, text] of Object.entries(samples)) writeFileSync(join(temporary, name), text);
    writeFileSync(cache, "");
    const args = [pathToFileURL(join(folder, "only-check.js")).href, cache, ...Object.keys(samples)];
    const { status, stderr } = spawnSync(process.execPath, ["--input-type=module", "-e", program, ...args], {
      cwd: temporary,
      env: { ...process.env, NODE_OPTIONS: undefined },
    });
    if (status === null || status > 2) throw new Error(`the bundle of minos check gives no verdict: ${String(stderr)}`);
  } finally {
    rmSync(temporary, { recursive: true });
  }
}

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
  writeFileSync(join(folder, "only-check.js"), wrapper);
  writeCache(folder);
}
