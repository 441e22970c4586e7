// Results go to standard output, everything else to standard error. Colours need a terminal and
// respect NO_COLOR. With --json, standard output holds exactly one JSON document.
// Control characters are spelled out and secrets are masked here, so that no command can forget it.
import { createColors } from "picocolors";
import type { Results } from "../campaign/index.js";
import { masked, maskedValue } from "../history/index.js";
import { asTyped, combineExitCodes, minosCommand } from "../run/index.js";
import { Output } from "./output.js";
import { visible, visibleWithColors } from "./visible.js";

type Colors = ReturnType<typeof createColors>;

export interface Terminal {
  readonly json: boolean;
  readonly colors: Colors;
  /** True when standard error is a terminal that can redraw a line. */
  readonly live: boolean;
  /** A result for people; silent with --json. */
  out(text: string): void;
  /** The one JSON document of --json, printed when the command ends; silent without. */
  document(value: object): void;
  /** Gives the results to the tools of CI, if the command has `addResultOptions`. Throws if a file cannot be written. */
  results(value: Results): void;
  /** Prints a value as one JSON line; silent without --json. */
  line(value: unknown): void;
  /** Progress, warnings, errors. */
  err(text: string): void;
  /** Redraws the last line on a live terminal, and nothing elsewhere. An empty text clears it. */
  status(text: string): void;
}

/** A terminal that also controls when and how the --json document is printed. */
export interface CommandTerminal extends Terminal {
  readonly output: Output;
  /**
   * Starts a --json document with a streamed list. The returned function adds an entry and waits
   * for a slow reader. The fields given to `document` follow the list.
   */
  list(name: string, before: object): (entry: unknown) => Promise<boolean>;
  /** Adds an error to the document, and creates the document if needed. */
  fail(error: object): void;
  /** Sets who gets the results. */
  onResults(publish: (results: Results) => void): void;
  /** Prints the document, at most once. A command that keeps running may call this early. */
  end(): void;
}

export interface TerminalOptions {
  readonly environment?: NodeJS.ProcessEnv;
  readonly output?: Output;
  /** How Minos was called; default: as `minosCommand` finds out. */
  readonly called?: () => string;
}

function wantsColor(stream: NodeJS.WriteStream, environment: NodeJS.ProcessEnv): boolean {
  if (environment.NO_COLOR !== undefined && environment.NO_COLOR !== "") return false;
  if (environment.FORCE_COLOR !== undefined && environment.FORCE_COLOR !== "0") return true;
  return stream.isTTY && environment.TERM !== "dumb";
}

export function createTerminal(json: boolean, options: TerminalOptions = {}): CommandTerminal {
  const { environment = process.env, output = new Output(), called = minosCommand } = options;
  const live = process.stderr.isTTY && environment.TERM !== "dumb" && environment.CI === undefined;
  let drawn = false;
  const clear = (): void => {
    if (drawn) process.stderr.write("\r\u001B[2K");
    drawn = false;
  };
  const hasColors = wantsColor(json ? process.stderr : process.stdout, environment);
  const shown = (text: string): string => (hasColors ? visibleWithColors : visible)(masked(text));
  let publish: ((results: Results) => void) | null = null;
  let before: Results | null = null;
  return {
    onResults: (next) => void (publish = next),
    results(value) {
      // An uncaught error can come before or after the verdict, and neither may hide the other.
      const exitCode = combineExitCodes([value.exitCode, before?.exitCode ?? value.exitCode]);
      before = { ...value, exitCode, cases: [...(before?.cases ?? []), ...value.cases] };
      publish?.(maskedValue(before));
    },
    json,
    live,
    output,
    colors: createColors(hasColors),
    out(text) {
      if (json) return;
      clear();
      output.write(`${shown(asTyped(text, called))}\n`);
    },
    ...jsonOutput(json, output, called),
    err(text) {
      clear();
      // GitHub annotations are read on other machines, so their commands are not rewritten.
      process.stderr.write(`${shown(text.startsWith("::") ? text : asTyped(text, called))}\n`);
    },
    status(text) {
      if (!live) return;
      clear();
      if (text === "") return;
      process.stderr.write(shown(text).slice(0, Math.max(20, (process.stderr.columns ?? 120) - 1)));
      drawn = true;
    },
  };
}

/** Document fields that may contain commands. */
const commandFields: ReadonlySet<string> = new Set(["advice", "again", "bisect", "command", "hint", "next", "rerun"]);

/** The output of --json: one complete document. */
function jsonOutput(
  isWanted: boolean,
  output: Output,
  called: () => string,
): Pick<CommandTerminal, "document" | "fail" | "line" | "list" | "end"> {
  let document: object | null = null;
  /** What was printed: nothing, whole lines, the beginning up to its open list, or all of it. */
  let printed: "nothing" | "lines" | "open list" | "all" = "nothing";
  const typed = (one: unknown): unknown => (typeof one === "string" ? asTyped(one, called) : one);
  const replace = (name: string, one: unknown): unknown =>
    commandFields.has(name) ? (Array.isArray(one) ? one.map(typed) : typed(one)) : one;
  // The field `text` holds a file that has to work, such as the manifest of a job.
  const text = (value: unknown, indent?: number): string =>
    visible(JSON.stringify(maskedValue(value, ["text"]), replace, indent));
  return {
    document(value) {
      document = value;
    },
    fail(error) {
      document = { ...document, ...error };
    },
    line(value) {
      if (!isWanted) return;
      printed = "lines";
      output.write(`${text(value)}\n`);
    },
    list(name, before) {
      if (!isWanted) throw new Error("a streamed list needs --json");
      const head = text(before).slice(0, -1);
      output.write(`${head}${head === "{" ? "" : ", "}${JSON.stringify(name)}: [`);
      printed = "open list";
      let separator = "\n";
      return (entry) => {
        output.write(`${separator}${visible(JSON.stringify(maskedValue(entry)))}`);
        separator = ",\n";
        return output.drained();
      };
    },
    end() {
      const before = printed;
      if (!isWanted || before === "all" || (document === null && before !== "open list")) return;
      printed = "all";
      if (before === "open list") output.write(`\n]${document === null ? "}" : `, ${text(document).slice(1)}`}\n`);
      else output.write(`${text(document, before === "nothing" ? 2 : 0)}\n`);
    },
  };
}

/** The help of `--json`, for a command that does not describe its document. */
export const jsonHelp = "print one JSON document on standard output";
