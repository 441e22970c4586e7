// Starts worker threads from built JavaScript, or from TypeScript through tsx in tests.
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { Worker, type WorkerOptions } from "node:worker_threads";

/** Starts the file `name` (without extension) next to the module with the URL `siblingOf`. */
export function startWorker(name: string, siblingOf: string, options: WorkerOptions = {}): Worker {
  if (!siblingOf.endsWith(".ts")) return new Worker(new URL(`./${name}.js`, siblingOf), options);

  // In TypeScript, the worker first registers the loader tsx, and then imports the file. The worker needs the loader's
  // ES module. `resolve` finds only its CommonJS file, whose path differs just in the extension.
  const commonJsPath = createRequire(siblingOf).resolve("tsx/esm/api");
  const loader = pathToFileURL(commonJsPath.replace(/\.cjs$/, ".mjs")).href;
  const file = new URL(`./${name}.ts`, siblingOf).href;
  const startScript = `import(${JSON.stringify(loader)}).then(({ register }) => { register(); return import(${JSON.stringify(file)}); })`;
  return new Worker(startScript, { ...options, eval: true });
}
