// Loads the parser Acorn and the compiler esbuild on demand, because a program in plain CommonJS needs neither. They
// are loaded with `require`, because a simulated program's own `require` is synchronous and could not wait for an
// `import()`.
import { createRequire } from "node:module";
import type * as Acorn from "acorn";
import type * as Esbuild from "esbuild";

const load = createRequire(import.meta.url);

export const acorn = (): typeof Acorn => load("acorn");
export const esbuild = (): typeof Esbuild => load("esbuild");
