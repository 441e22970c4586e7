// The table of all commands. The code of a command is imported only when that command runs, which keeps the start of
// `minos` fast. main.ts uses this file for every command but `check`, which has only-check.ts.
import "../extensions/install.js";
import { batchVariable, hostCommand, judgeCommand } from "../run/index.js";
import type { Commands, Register } from "./cli.js";
import { addNotesOnEarlierFiles } from "./earlier-files.js";
import { commandsOfExtensions, partsOfCommands } from "./extension.js";
import { addProjectDefaults, commandsWithProjectDefaults } from "./project-defaults.js";
import { performInProcess as performCommand } from "./process.js";

/** The processes that a batch starts beside its commands, by their first argument. Only a parent with a channel can use them. */
const helpers: Readonly<Record<string, () => Promise<void>>> = {
  [hostCommand]: async () => (await import("./host/host.js")).hostRuns(await loadCommands("run")),
  [judgeCommand]: async () => (await import("./host/judge.js")).judgeRuns(),
};

export function performInProcess(commands: Commands, args: readonly string[]): Promise<void> {
  const helper = batchVariable in process.env && process.send !== undefined ? helpers[args[0] ?? ""] : undefined;
  return helper?.() ?? performCommand(commands, args);
}

const loaders: Readonly<Record<string, () => Promise<Register>>> = {
  run: async () => (await import("./commands/run.js")).registerRun,
  check: async () => (await import("./commands/check.js")).registerCheck,
  hunt: async () => (await import("./commands/hunt.js")).registerHunt,
  init: async () => (await import("./commands/init.js")).registerInit,
  "check-system": async () => (await import("./commands/check-system.js")).registerCheckSystem,
  report: async () => (await import("./commands/report.js")).registerReport,
  logs: async () => (await import("./commands/logs.js")).registerLogs,
  replay: async () => (await import("./commands/replay.js")).loadReplay(),
  shrink: async () => (await import("./commands/shrink.js")).registerShrink,
  campaign: async () => (await import("./commands/campaign.js")).registerCampaign,
  ci: async () => (await import("./commands/ci.js")).registerCi,
  merge: async () => (await import("./commands/merge.js")).registerMerge,
  doctor: async () => (await import("./commands/doctor.js")).registerDoctor,
  clean: async () => (await import("./commands/clean.js")).registerClean,
  ...Object.fromEntries(commandsOfExtensions().map(({ name, load }) => [name, load])),
};

/** Loads the command that is named `only`, or none if there is no such command. Without a name, it loads all. */
export async function loadCommands(only?: string): Promise<Commands> {
  const wanted = Object.entries(loaders).filter(([name]) => only === undefined || name === only);
  return new Map(await Promise.all(wanted.map(async ([name, load]) => [name, await withParts(name, load)] as const)));
}

const commandsWithBatches = ["hunt", "campaign", "replay", "shrink", "ci"];

/** Loads a command together with the defaults of the project, and with what the extensions add to it. */
async function withParts(name: string, load: () => Promise<Register>): Promise<Register> {
  const additions = partsOfCommands().flatMap((parts) => parts.load?.(name) ?? []);
  const ofProject = commandsWithProjectDefaults.includes(name) ? [addProjectDefaults] : [];
  const ofBatches = commandsWithBatches.includes(name) ? [(await import("./host/kept-hosts.js")).addKeptHosts] : [];
  const [own, ...added] = await Promise.all([load(), ...additions]);
  const registers = [own, addNotesOnEarlierFiles, ...ofProject, ...ofBatches, ...added];

  return (command, session) => {
    for (const register of registers) register(command, session);
  };
}
