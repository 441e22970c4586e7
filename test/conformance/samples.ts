// A valid and a faulty history for each model. The rules derive all their other histories from these. An extension keeps
// those of its own models in its `testing/conformance-samples.ts`.
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { installedExtensions } from "../../common/index.js";
import { final, twoWrites, type Samples } from "./sample.js";

const register = twoWrites("put", [1, 2], (value) => final("get", value, null), [2, 1]);

const standardSamples: Samples = {
  register: { ...register, searches: true },
  "cas-register": { ...register, searches: true },
  kv: { ...register, searches: true },
  "kv-append": { ...twoWrites("append", ["a", "b"], (text) => final("get", text, ""), ["ab", "b"]), searches: true },
};

async function samplesOfExtension(name: string): Promise<Samples> {
  const file = new URL(`../../extensions/${name}/testing/conformance-samples.ts`, import.meta.url);
  if (!existsSync(file)) return {};

  const module: { readonly samples: Samples } = await import(fileURLToPath(file));
  return module.samples;
}

const ofExtensions = await Promise.all(installedExtensions().map(({ name }) => samplesOfExtension(name)));

/** By the model's name. The suite fails for a model that has none. */
export const samples: Samples = Object.fromEntries([standardSamples, ...ofExtensions].flatMap(Object.entries));
