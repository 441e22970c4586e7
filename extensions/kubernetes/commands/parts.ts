// The share of this extension in the commands of Minos. Each command passes `--context` on, and `init`, `doctor` and
// `clean` also learn about manifests and namespaces.
import type { Command } from "commander";
import type { CommandParts, Register } from "../../../cli/index.js";
import { cleanKubernetes, contextVariable, namedContext } from "../index.js";

const addToClean: Register = (command) => {
  command.option(
    "--context <name>",
    "Clean up in this context of Kubernetes. (default: the variable MINOS_CONTEXT, or the contexts of this machine's killed runs)",
  );
};

async function loadOptions(name: string): Promise<Register | null> {
  if (name === "init") return (await import("./init.js")).addToInit;
  if (name === "doctor") return (await import("./doctor.js")).addToDoctor;
  return name === "clean" ? addToClean : null;
}

/** Turns `--context` of a command and of its subcommands into a variable, for the reason in ../named-context.ts. */
function passContextOn(command: Command): void {
  command.on("option:context", (name: string) => {
    process.env[contextVariable] = name;
  });
  for (const inner of command.commands) passContextOn(inner);
}

export const commandParts: CommandParts = {
  async load(name) {
    const addOptions = await loadOptions(name);
    return (command, session) => {
      addOptions?.(command, session);
      passContextOn(command);
    };
  },

  checks(flags) {
    if ((flags["kubernetes"] ?? flags["context"]) === undefined) return null;
    return { isOfSubject: true, perform: async (show) => (await import("./doctor.js")).checkKubernetes(flags, show) };
  },

  clean: ({ ended }) => cleanKubernetes({ context: namedContext(), ended }),
};
