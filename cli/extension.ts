// The members of an extension that `cli/` reads.
import { installedExtensions } from "../common/index.js";
import type { Command } from "commander";
import type { Register, Task } from "./cli.js";
import type { CampaignExtension, Mode, StoredRepro } from "../campaign/index.js";
import type { CleanReport } from "../cluster/index.js";
import type { ExitCode } from "../run/index.js";
import type { HuntFlags } from "./commands/hunt.js";
import type { Checks, DoctorFlags } from "./findings.js";
import type { Terminal } from "./terminal.js";
import type { Verdict, Violation } from "../checker/index.js";

export interface CliExtension extends CampaignExtension {
  readonly mode?: ModeWithCommands;
  /** Commands of `minos` that the extension adds. */
  readonly commands?: readonly ExtensionCommand[];
  /** The extension's share in the commands of others. */
  readonly commandParts?: CommandParts;
  /** Words those details of a verdict that only this extension understands. */
  readonly verdictText?: VerdictText;
}

/** Each function imports its code on demand, so that a command loads only its own parts. */
export interface CommandParts {
  /**
   * Returns what the extension adds to the command of this name, after that has declared its own options and its action.
   * The additions follow in the order of the extensions' names. Each may declare further options, or replace the action.
   * One that carries the command out in the hook `preAction` then throws `HandedOver`.
   */
  load?(name: string): Promise<Register>;
  /** What `minos doctor` checks for the extension, or null if the flags ask about something else. */
  checks?(flags: DoctorFlags): Checks | null;
  /** Removes what the extension's killed runs have left behind. `minos clean` calls this before its own clean-up. */
  clean?(options: CleanRequest, terminal: Terminal): Promise<readonly CleanReport[]>;
}

export interface CleanRequest {
  /** The runs of other machines of which the user has said that they have ended. */
  readonly ended?: readonly string[];
  readonly keepImages?: boolean;
}

export interface VerdictText {
  /** The lines below the message of a violation. */
  readonly ofViolation: (violation: Violation) => readonly string[];
  /** The lines with which the verdict ends. */
  readonly ofVerdict: (verdict: Verdict) => readonly string[];
}

/** What the help of a command shows, besides what the command's own code declares. */
export interface CommandHelp {
  /** The command lines with which the help ends. */
  readonly examples: readonly string[];
  /** The options that `--help` shows, without their dashes. `--help-all` shows the others too. */
  readonly commonOptions: readonly string[];
  /** The page in docs/ that explains the command, for docs/commands.md. */
  readonly guide?: string;
}

export interface ExtensionCommand extends CommandHelp {
  readonly name: string;
  /** The heading under which `minos --help` lists the command. */
  readonly task: Task;
  /** What `minos --help` says about the command. */
  readonly summary: string;
  /** Imports the code of the command, which is done only when that command runs. */
  readonly load: () => Promise<Register>;
  /** The help of its subcommands, by their names. */
  readonly subcommands?: Readonly<Record<string, CommandHelp>>;
}

export const modesWithCommands = () => installedExtensions<CliExtension>().flatMap(({ mode }) => mode ?? []);

export const commandsOfExtensions = () => installedExtensions<CliExtension>().flatMap(({ commands = [] }) => commands);

export const partsOfCommands = (): readonly CommandParts[] =>
  installedExtensions<CliExtension>().flatMap(({ commandParts }) => commandParts ?? []);

/** The help of an extension's command that is called in this way, such as `minos NAME`. */
export function helpOfExtension(invocation: string): CommandHelp | undefined {
  const [, name, innerName] = invocation.split(" ");
  const command = commandsOfExtensions().find((candidate) => candidate.name === name);
  return innerName === undefined ? command : command?.subcommands?.[innerName];
}

/** A mode with its parts of the commands that work differently in each mode. A part is loaded when its command runs. */
export interface ModeWithCommands extends Mode {
  loadHunt(): Promise<HuntOfMode>;
  loadReplay(): Promise<ReplayOfMode>;
}

/** How `minos hunt` works in one mode. */
export interface HuntOfMode {
  /** Whether the hunt that these options begin or resume is of this mode. */
  takes(flags: HuntFlags): Promise<boolean>;
  /** Checks the options without making a run, and says what the hunt would do. Throws UsageError. */
  dryRun(flags: HuntFlags): Promise<{ readonly lines: readonly string[]; readonly document: object }>;
  /** Begins or resumes the hunt, and prints its summary. */
  perform(flags: HuntFlags, terminal: Terminal): Promise<ExitCode>;
}

/** How `minos replay` works in one mode. */
export interface ReplayOfMode {
  /** What the mode replays, as in "works only with the folder of a run on real nodes". */
  readonly subject: string;
  /** Adds the options that only this mode takes. */
  addOptions(command: Command): void;
  /** Repeats the failure with the options that the command has parsed, and prints the result. */
  perform(repro: StoredRepro, command: Command, terminal: Terminal): Promise<ExitCode>;
}
