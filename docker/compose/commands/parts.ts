// The share of this extension in the commands of Minos. Each command may move into the image of Minos, and `init`,
// `doctor` and `clean` also learn about compose files.
import type { CommandParts, Register } from "../../../cli/index.js";
import { fileToCheck, isAboutOtherMachines } from "./file-to-check.js";

async function loadOptions(name: string): Promise<Register | null> {
  if (name === "init") return (await import("./init.js")).addToInit;
  if (name === "doctor") return (await import("./doctor.js")).addToDoctor;
  return null;
}

export const commandParts: CommandParts = {
  async load(name) {
    const [{ addHandOver }, addOptions] = await Promise.all([import("./hand-over.js"), loadOptions(name)]);
    return (command, session) => {
      addHandOver(command, session);
      addOptions?.(command, session);
    };
  },

  checks(flags) {
    if (isAboutOtherMachines(flags)) return null;

    const file = fileToCheck(flags);
    return {
      isOfSubject: file !== undefined,
      async perform(show, terminal) {
        const { checkCompose, checkProject } = await import("./doctor.js");
        await (file === undefined ? checkCompose(show) : checkProject(file, flags, show, terminal));
      },
    };
  },

  async clean(options, terminal) {
    const { cleanInImage } = await import("./clean.js");
    return [await cleanInImage(options, terminal)];
  },
};
