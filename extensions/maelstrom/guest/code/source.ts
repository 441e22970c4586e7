// Reads a file of a simulated program, and turns it into the body of a function that modules.ts can compile. JavaScript
// keeps its lines and columns, so breakpoints need no source map. TypeScript is translated with esbuild, and gets one.
import { readFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { compileFunction } from "node:vm";
import { guestSources } from "../incarnation/stack.js";
import { hook, rewriteModule, rewriteScript, type ModuleSource } from "./es-module.js";
import { esbuild } from "./tools.js";
import { findUpwards } from "./typescript-runner.js";

export type Source = { readonly format: "json" | "commonjs"; readonly body: string } | ModuleSource;

/** The parameters of a module's function: the hook of es-module.ts, and those that Node.js gives to CommonJS. */
export const parameters = [hook, "exports", "require", "module", "__filename", "__dirname"];

export const isTypeScript = (file: string): boolean => /\.([cm]?ts|tsx)$/.test(file);

/** The text of a file, without a byte order mark. */
const textOf = (file: string): string => readFileSync(file, "utf8").replace(/^\uFEFF/, "");

function packageTypeOf(file: string): unknown {
  const found = findUpwards("package.json", file);
  return found && (JSON.parse(textOf(found)) as { readonly type?: unknown }).type;
}

/** Whether the ending of a file, or else its package.json, says that it is an ES module. */
function isDeclaredModule(file: string): boolean {
  if (/\.m[jt]s$/.test(file)) return true;
  if (/\.c[jt]s$/.test(file)) return false;
  return packageTypeOf(file) === "module";
}

/** Translates TypeScript by the rules of its tsconfig.json. */
function translate(file: string, format: "cjs" | "esm"): string {
  const { outputFiles } = esbuild().buildSync({
    // By default, esbuild uses the working folder of the time when it was loaded, which may have been removed since.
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

  // The text ends with its source map, as a data URL.
  const map = Buffer.from(text.slice(text.lastIndexOf(",") + 1), "base64");
  guestSources.set(file, new SourceMap(JSON.parse(map.toString())));
  return text;
}

/** Reads and translates a file. Throws if it has a syntax error. */
export function readSource(file: string): Source {
  if (file.endsWith(".json")) return { format: "json", body: textOf(file) };

  guestSources.set(file, null);
  const codeAs = (format: "cjs" | "esm"): string => {
    const code = isTypeScript(file) ? translate(file, format) : textOf(file);
    // A first line with #! is not allowed inside of a function, so it becomes a comment.
    return code.replace(/^#!/, "//");
  };

  if (isDeclaredModule(file)) return rewriteModule(codeAs("esm"), file);
  try {
    const code = codeAs("cjs");
    compileFunction(code, parameters);
    return { format: "commonjs", body: rewriteScript(code) };
  } catch {
    // As in Node.js, a file that does not compile as CommonJS is tried as an ES module.
    return rewriteModule(codeAs("esm"), file);
  }
}
