// A stopped process or a rule of iptables would outlive an agent that is killed, and might leave a machine cut off for
// good. So the agent notes each fault before it begins, and drops the note only when the fault is undone. The kubelet
// restarts a failed agent even without the API server, and the new one undoes what the notes still name.
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { removeRules } from "./networks.js";
import { continuePod } from "./processes.js";
import { stateFolder, type Faults } from "./protocol.js";

interface Note {
  readonly name: keyof Faults;
  readonly args: readonly unknown[];
}

/** For each fault, the function that undoes it from its arguments alone. */
const remedies: { readonly [Name in keyof Faults]: (...args: Parameters<Faults[Name]>) => unknown } = {
  suspend: continuePod,
  drop: removeRules,
};

/** Returns the function that drops the note. */
export function noteFault({ name, args }: Note): () => void {
  const draft = join(stateFolder, randomUUID());
  writeFileSync(draft, JSON.stringify({ name, args }));
  renameSync(draft, `${draft}.json`);
  return () => rmSync(`${draft}.json`);
}

/** Resolves with whether all noted faults are undone. */
export async function undoNotedFaults(): Promise<boolean> {
  const listNotes = () => readdirSync(stateFolder).filter((file) => file.endsWith(".json"));

  for (const file of listNotes()) {
    const path = join(stateFolder, file);
    try {
      const { name, args } = JSON.parse(readFileSync(path, "utf8")) as Note;
      await Reflect.apply(remedies[name], null, args);
      rmSync(path);
    } catch (error) {
      console.error(error);
    }
  }
  return listNotes().length === 0;
}
