// The one way in which commands print.
//
// Results go to standard output, and everything else to standard error. With --json, standard output holds exactly one
// JSON document instead. Colours need a terminal, and respect NO_COLOR.
//
// Three things happen to all text here, so that no command can forget them: secrets are masked, control characters are
// spelled out (visible.ts), and a suggested command such as `minos logs` is rewritten to the way in which the user has
// called Minos, such as through npx.
import type { Results } from "../campaign/index.js";
import { masked, maskedValue } from "../history/index.js";
import { asTyped, combineExitCodes, minosCommand } from "../run/index.js";
import { createColors, type Colors } from "./colors.js";
import type { HostedRun } from "./host/hosted-run.js";
import { Output } from "./output.js";
import { visible, visibleWithColors, withoutWorkflowCommands } from "./visible.js";

export interface Terminal {
  /** Whether --json was given. */
  readonly json: boolean;
  readonly colors: Colors;
  /** Present if the command shares the process of a host with others. */
  readonly hosted?: HostedRun;
  /** True when standard error is a terminal that can redraw a line. */
  readonly live: boolean;
  /** Prints a line of the result for people. Does nothing with --json. */
  out(text: string): void;
  /** Sets the document of --json, which is printed when the command ends. Without --json it is never printed. */
  document(value: object): void;
  /**
   * Gives the results to the tools of CI, if the command has `addResultOptions`. Throws if a file cannot be written.
   */
  results(value: Results): void;
  /** Prints a value as one line of JSON. Does nothing without --json. */
  line(value: unknown): void;
  /** Prints progress, a warning or an error to standard error. */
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
  list(name: string, leadingFields: object): (entry: unknown) => Promise<boolean>;
  /** Adds an error to the document, and creates the document if needed. */
  fail(error: object): void;
  /** Sets the function to which `results` passes its value. */
  onResults(publish: (results: Results) => void): void;
  /** Prints the document, at most once. A command that keeps running may call this early. */
  end(): void;
}

export interface TerminalOptions {
  readonly environment?: NodeJS.ProcessEnv;
  readonly output?: Output;
  /** Takes the lines for standard error in its place. */
  readonly writeError?: (text: string) => unknown;
  /** Returns the command with which the user has called Minos. Default: `minosCommand`. */
  readonly called?: () => string;
}

function wantsColor(stream: NodeJS.WriteStream, environment: NodeJS.ProcessEnv): boolean {
  if (environment.NO_COLOR !== undefined && environment.NO_COLOR !== "") return false;
  if (environment.FORCE_COLOR !== undefined && environment.FORCE_COLOR !== "0") return true;
  return stream.isTTY && environment.TERM !== "dumb";
}

/** Returns to the start of the line, and erases it. */
const eraseLine = "\r\u001B[2K";

export function createTerminal(json: boolean, options: TerminalOptions = {}): CommandTerminal {
  const { environment = process.env, output = new Output(), called = minosCommand } = options;
  const { writeError = (text: string) => process.stderr.write(text) } = options;
  const live = process.stderr.isTTY && environment.TERM !== "dumb" && environment.CI === undefined;

  let isStatusDrawn = false;
  const clearStatus = (): void => {
    if (isStatusDrawn) process.stderr.write(eraseLine);
    isStatusDrawn = false;
  };

  const hasColors = wantsColor(json ? process.stderr : process.stdout, environment);
  const sanitized = (text: string): string => (hasColors ? visibleWithColors : visible)(masked(text));
  const forPeople = (text: string): string => withoutWorkflowCommands(asTyped(text, called));

  // The function that `onResults` has set, and all that was passed to `results` so far.
  let publish: ((results: Results) => void) | null = null;
  let allResults: Results | null = null;

  return {
    onResults(next) {
      publish = next;
    },
    results(value) {
      // This may be called twice: with the verdict, and with an uncaught error before or after it. The results are
      // merged, so that neither hides the other.
      const exitCode = combineExitCodes([value.exitCode, allResults?.exitCode ?? value.exitCode]);
      allResults = { ...value, exitCode, cases: [...(allResults?.cases ?? []), ...value.cases] };
      publish?.(maskedValue(allResults));
    },
    json,
    live,
    output,
    colors: createColors(hasColors),
    out(text) {
      if (json) return;
      clearStatus();
      output.write(`${sanitized(forPeople(text))}\n`);
    },
    ...jsonOutput(json, output, called),
    err(text) {
      clearStatus();
      // A line that begins with "::" is an annotation for GitHub. People read it on other machines, so the commands in
      // it are not rewritten for this one.
      writeError(`${sanitized(text.startsWith("::") ? text : forPeople(text))}\n`);
    },
    status(text) {
      if (!live) return;
      clearStatus();
      if (text === "") return;
      // The line is cut to the width of the terminal, because a line that wraps could not be erased again.
      const maxLength = Math.max(20, (process.stderr.columns ?? 120) - 1);
      process.stderr.write(sanitized(text).slice(0, maxLength));
      isStatusDrawn = true;
    },
  };
}

/** The fields of a document that may contain commands for the user, which are rewritten like those in text. */
const commandFields: ReadonlySet<string> = new Set([
  "advice",
  "again",
  "command",
  "hint",
  "inspect",
  "keep",
  "next",
  "rerun",
  "resume",
  "shrink",
]);

/** The output of --json: one complete document. */
function jsonOutput(
  isJson: boolean,
  output: Output,
  called: () => string,
): Pick<CommandTerminal, "document" | "fail" | "line" | "list" | "end"> {
  let document: object | null = null;
  /**
   * What has been printed so far: nothing; lines of JSON (`line`); the beginning of a document whose list is still
   * growing (`list`); or the whole document.
   */
  let printed: "nothing" | "lines" | "open list" | "all" = "nothing";

  const rewrite = (value: unknown): unknown => (typeof value === "string" ? asTyped(value, called) : value);
  const replace = (name: string, value: unknown): unknown => {
    if (!commandFields.has(name)) return value;
    return Array.isArray(value) ? value.map(rewrite) : rewrite(value);
  };
  // The field `text` is not masked, because it holds a file that has to work, such as the manifest of a job.
  const toJson = (value: unknown, indent?: number): string =>
    visible(JSON.stringify(maskedValue(value, ["text"]), replace, indent));

  return {
    document(value) {
      document = value;
    },
    fail(error) {
      document = { ...document, ...error };
    },
    line(value) {
      if (!isJson) return;
      printed = "lines";
      output.write(`${toJson(value)}\n`);
    },
    list(name, leadingFields) {
      if (!isJson) throw new Error("Minos tried to print a list as JSON, although --json was not given");
      // Print the leading fields without their closing brace, and open the list.
      const head = toJson(leadingFields).slice(0, -1);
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
      if (!isJson || printed === "all") return;

      if (printed === "open list") {
        printed = "all";
        // The fields of the document follow the list, without their opening brace.
        const rest = document === null ? "}" : `, ${toJson(document).slice(1)}`;
        output.write(`\n]${rest}\n`);
      } else if (document !== null) {
        // After lines of JSON, the document is one more line.
        const indent = printed === "nothing" ? 2 : 0;
        printed = "all";
        output.write(`${toJson(document, indent)}\n`);
      }
    },
  };
}

/** The help of `--json`, for a command that does not describe its document. */
export const jsonHelp = "Print the result as one JSON document.";
