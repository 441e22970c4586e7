// What the command of an extension may use of `cli/`.
export type {
  CleanRequest,
  CliExtension,
  CommandParts,
  HuntOfMode,
  ModeWithCommands,
  ReplayOfMode,
  VerdictText,
} from "./extension.js";

// Only extensions use the following, outside of this folder.
export { HandedOver, programOf, type Register, type Session } from "./cli.js";
export { registerCampaign, requestsFrom, runOptionsOf, withCommandLineOptions } from "./commands/campaign.js";
export { openHunt, type HuntPreparation } from "./commands/hunt-folder.js";
export { optionsForRealNodes, realHunt } from "./commands/hunt-real.js";
export { huntFor, registerHunt, type HuntFlags } from "./commands/hunt.js";
export { moduleSetup, performInit, type Setup } from "./commands/init.js";
export type { SharedReplayFlags } from "./commands/replay.js";
export { callText } from "./explanation-text.js";
export { faultLines, type FaultSupport } from "./fault-support.js";
export { findingsOfProbes, machineFindings, type DoctorFlags, type Finding, type Show } from "./findings.js";
export { Interrupted, interruptible } from "./interrupt.js";
export { folded, labelled } from "./labelled.js";
export { durationOption, firstHuntOption, largestSeed, numberOption } from "./options.js";
export { performBatch } from "./perform-batch.js";
export { announce, notesTo, performRun, runAndPrint } from "./perform-run.js";
export { flagOf, joinRepeated, optionsFrom } from "./run-options.js";
export type { CommandTerminal, Terminal } from "./terminal.js";
export { printVerdict } from "./verdict-text.js";
export { visible } from "./visible.js";
export { refuseOptions } from "./unused-options.js";
