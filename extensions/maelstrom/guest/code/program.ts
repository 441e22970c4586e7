// Finds the JavaScript or TypeScript file that a command runs, such as `node.ts` in `npx tsx node.ts`. In virtual time
// the command itself never runs: Minos loads that file. This is only faithful if the command does nothing but start
// Node.js, so any other command or option is refused as "not simulated".
import { existsSync, realpathSync, statSync } from "node:fs";
import { basename, extname, isAbsolute } from "node:path";
import { headOf } from "../../../../cluster/index.js";
import { NotSimulated } from "../incarnation/not-simulated.js";
import { resolveFile, type Request } from "./resolve.js";
import { readSource, type Source } from "./source.js";
import { asHost } from "../incarnation/turn.js";

/**
 * The code of a "guest", a program that runs in virtual time, with caches of its translated files and resolved imports.
 * All nodes and runs in a thread share one instance.
 */
export class GuestProgram {
  readonly environment: Readonly<NodeJS.ProcessEnv> = { ...process.env };
  readonly #sources = new Map<string, Source>();
  readonly #resolved = new Map<string, string | null>();

  constructor(
    readonly file: string,
    /** The arguments that follow the file in the command. */
    readonly args: readonly string[],
  ) {}

  /** Reads and translates a file. `asHost` runs that as code of Minos, with the real `process` and not the guest's. */
  sourceOf(file: string): Source {
    const source = this.#sources.get(file) ?? asHost(() => readSource(file));
    this.#sources.set(file, source);
    return source;
  }

  resolve(request: Request): string | null {
    const key = `${request.by}\0${request.from}\0${request.name}`;
    let file = this.#resolved.get(key);
    if (file === undefined) {
      file = asHost(() => resolveFile(request));
      this.#resolved.set(key, file);
    }
    return file;
  }
}

/** The programs that run a script on Node.js. */
const runners = /^(node(js)?|tsx|ts-node(-esm|-script|-transpile-only)?)$/;
/** The words that only start a runner, as in `pnpm exec tsx`. */
const launchers = /^(env|npx|pnpm|yarn|exec)$/;
/** Matches the command-line options that change nothing that a guest can see, or only make Node.js read TypeScript. */
const harmlessOptions =
  /^(-[SyT]|--(yes|esm|swc|transpile-only|enable-source-maps|no-(warnings|deprecation|install)|disable-warning=.*|trace-.*|max[-_].*|experimental-(strip|transform)-types))$/;
/** An option that loads tsx or ts-node, such as `--import tsx`. */
const typeScriptLoaders = /(?:^| )(?:-r|--require|--import|--loader)[ =]\S*(?:tsx|ts-node)\S*/g;
const scriptEnding = /^\.[cm]?[jt]s$/;

const nameOf = (arg: string): string => basename(arg).replace(/\.(exe|cmd)$/i, "");
const isRunner = (arg: string): boolean => arg === process.execPath || runners.test(nameOf(arg));
const isStarter = (arg: string): boolean => isRunner(arg) || launchers.test(nameOf(arg));

/** Throws NotSimulated unless these arguments only start Node.js. */
function checkRunner(args: readonly string[]): void {
  const names = args.map((arg) => {
    if (arg === process.execPath) return "node";
    return isAbsolute(arg) ? nameOf(arg) : arg;
  });
  const words = names.join(" ").replaceAll(typeScriptLoaders, "").split(" ");

  const unknownWord = words.find((word) => !isStarter(word) && !harmlessOptions.test(word));
  if (unknownWord === undefined && words.some(isRunner)) return;
  throw new NotSimulated(unknownWord ? `it is started with ${unknownWord}` : "it is not a Node.js program");
}

/** The words after `#!` in a file's first line, if it has such a line. */
const shebangOf = (file: string): string[] | undefined => /^#!(.*)/.exec(headOf(file))?.[1]?.trim().split(/\s+/);

function programOf(command: readonly string[]): GuestProgram {
  // The script is the first argument that is a file, apart from a runner or a launcher at the start.
  const isScript = (arg: string, index: number): boolean => {
    const isFile = isAbsolute(arg) && existsSync(arg) && statSync(arg).isFile();
    return isFile && (index > 0 || command.length === 1 || !isStarter(arg));
  };
  const scriptIndex = command.findIndex(isScript);
  const file = command[scriptIndex];
  if (file === undefined) throw new NotSimulated("its command names no file of JavaScript or TypeScript");

  const shebang = scriptIndex === 0 ? shebangOf(file) : undefined;
  const isBareScript = scriptIndex === 0 && shebang === undefined && scriptEnding.test(extname(file));
  if (!isBareScript) checkRunner(shebang ?? command.slice(0, scriptIndex));

  return new GuestProgram(realpathSync(file), command.slice(scriptIndex + 1));
}

const programs = new Map<string, GuestProgram>();

/** The program of a command whose paths are absolute. Throws `NotSimulated` if Node.js does not run it. */
export function guestProgramOf(command: readonly string[]): GuestProgram {
  const key = command.join("\0");
  const program = programs.get(key) ?? programOf(command);
  programs.set(key, program);
  return program;
}
