// Turns a file into the body of a function. JavaScript keeps its lines and columns, so breakpoints need
// no source map. TypeScript gets one.
import { readFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { compileFunction } from "node:vm";
import { guestSources } from "../incarnation/stack.js";
import { hook, rewriteModule, rewriteScript, type ModuleSource } from "./es-module.js";
import { esbuild } from "./tools.js";
import { nearest } from "./typescript-runner.js";

export type Source = { readonly format: "json" | "commonjs"; readonly body: string } | ModuleSource;

export const parameters = [hook, "exports", "require", "module", "__filename", "__dirname"];

export const isTypeScript = (file: string): boolean => /\.([cm]?ts|tsx)$/.test(file);

const textOf = (file: string): string => readFileSync(file, "utf8").replace(/^\uFEFF/, "");

function packageTypeOf(file: string): unknown {
  const found = nearest("package.json", file);
  return found && (JSON.parse(textOf(found)) as { readonly type?: unknown }).type;
}

const isDeclaredModule = (file: string): boolean =>
  /\.m[jt]s$/.test(file) || (!/\.c[jt]s$/.test(file) && packageTypeOf(file) === "module");

/** Translates TypeScript by the rules of its tsconfig.json. */
function translate(file: string, format: "cjs" | "esm"): string {
  const { outputFiles } = esbuild().buildSync({
    // The default is the working folder of the time when esbuild was loaded, which may be gone.
    absWorkingDir: process.cwd(),
    entryPoints: [file],
    outfile: `${file}.js`,
    format,
    platform: "node",
    target: `node${process.versions.node}`,
    sourcemap: "inline",
    write: false,
    logLevel: "silent",
    logOverride: { "empty-import-meta": "error" },
  });
  const text = outputFiles[0]?.text ?? "";
  const map = Buffer.from(text.slice(text.lastIndexOf(",") + 1), "base64");
  guestSources.set(file, new SourceMap(JSON.parse(map.toString())));
  return text;
}

/** Throws if the file has a mistake of syntax. */
export function readSource(file: string): Source {
  if (file.endsWith(".json")) return { format: "json", body: textOf(file) };
  guestSources.set(file, null);
  const codeAs = (format: "cjs" | "esm"): string =>
    (isTypeScript(file) ? translate(file, format) : textOf(file)).replace(/^#!/, "//");
  if (isDeclaredModule(file)) return rewriteModule(codeAs("esm"), file);
  try {
    const code = codeAs("cjs");
    compileFunction(code, parameters);
    return { format: "commonjs", body: rewriteScript(code) };
  } catch {
    // As in Node.js, what is no CommonJS may be an ES module.
    return rewriteModule(codeAs("esm"), file);
  }
}
