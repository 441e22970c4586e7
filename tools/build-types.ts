// Writes the types of the suite's entries to dist/.
import { join } from "node:path";
import manifest from "../package.json" with { type: "json" };
import { bundleTypes } from "./bundles.js";

const entries = Object.values(manifest.exports).flatMap((path) => /^\.\/dist\/(.+)\.js$/.exec(path)?.[1] ?? []);

// Since TypeScript 6, a project loads the types of Node.js only if something asks for them.
const banner = '/// <reference types="node" />';

await bundleTypes(
  Object.fromEntries(entries.map((entry) => [entry, entry])),
  join(import.meta.dirname, "../dist"),
  banner,
);
