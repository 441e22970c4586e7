// Notes on the runs of this machine that still have a namespace, so that a plain `minos clean` knows where to look.
//
// Minos speaks only to contexts that the user has named. A note keeps that name from before the namespace is made until
// it is gone. The notes are in the user's cache, because a cluster outlives a reboot of this machine.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { cacheFolder, currentOwner, namesIn, ownerSchema, readText } from "../../cluster/index.js";
import { orElse } from "../../common/index.js";

const noteSchema = v.pipe(v.string(), v.parseJson(), v.object({ context: v.string(), owner: ownerSchema }));

export type OpenRun = v.InferOutput<typeof noteSchema> & { readonly namespace: string };

const folder = (): string => join(cacheFolder(), "kubernetes-runs");

/** A run does not fail if the user has no cache. Its clean-up then needs `--context`. */
export function noteOpenRun(namespace: string, context: string): void {
  orElse(undefined, () => {
    mkdirSync(folder(), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder(), namespace), JSON.stringify({ context, owner: currentOwner() }));
  });
}

export function forgetOpenRun(namespace: string): void {
  orElse(undefined, () => rmSync(join(folder(), namespace)));
}

export function openRuns(): readonly OpenRun[] {
  return orElse([], () => namesIn(folder())).flatMap((namespace) => {
    const { success, output } = v.safeParse(noteSchema, readText(join(folder(), namespace)));
    return success ? { ...output, namespace } : [];
  });
}
