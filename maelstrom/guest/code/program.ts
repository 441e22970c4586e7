// Finds the JavaScript or TypeScript file that a command runs.
import { existsSync, realpathSync, statSync } from "node:fs";
import { basename, extname, isAbsolute } from "node:path";
import { headOf } from "../../../cluster/index.js";
import { NotSimulated } from "../incarnation/not-simulated.js";
import { resolveFile, type Request } from "./resolve.js";
import { readSource, type Source } from "./source.js";
import { asHost } from "../incarnation/turn.js";

/** A program's code, which all its incarnations in one thread share. */
export class GuestProgram {
  readonly environment: Readonly<NodeJS.ProcessEnv> = { ...process.env };
  readonly #sources = new Map<string, Source>();
  readonly #resolved = new Map<string, string | null>();

  constructor(
    readonly file: string,
    /** Its arguments. */
    readonly args: readonly string[],
  ) {}

  sourceOf(file: string): Source {
    const source = this.#sources.get(file) ?? asHost(() => readSource(file));
    this.#sources.set(file, source);
    return source;
  }

  resolve(request: Request): string | null {
    const key = `${request.by}\0${request.from}\0${request.name}`;
    let file = this.#resolved.get(key);
    if (file === undefined) this.#resolved.set(key, (file = asHost(() => resolveFile(request))));
    return file;
  }
}

const runners = /^(node(js)?|tsx|ts-node(-esm|-script|-transpile-only)?)$/;
const launchers = /^(env|npx|pnpm|yarn|exec)$/;
/** These change nothing that a guest can see, or only make Node.js read TypeScript. */
const harmlessOptions =
  /^(-[SyT]|--(yes|esm|swc|transpile-only|enable-source-maps|no-(warnings|deprecation|install)|disable-warning=.*|trace-.*|max[-_].*|experimental-(strip|transform)-types))$/;
const typeScriptLoaders = /(?:^| )(?:-r|--require|--import|--loader)[ =]\S*(?:tsx|ts-node)\S*/g;

const nameOf = (arg: string): string => basename(arg).replace(/\.(exe|cmd)$/i, "");
const isRunner = (arg: string): boolean => arg === process.execPath || runners.test(nameOf(arg));
const isStarter = (arg: string): boolean => isRunner(arg) || launchers.test(nameOf(arg));

/** Throws unless these arguments only start Node.js. */
function checkRunner(args: readonly string[]): void {
  const names = args.map((arg) => (arg === process.execPath ? "node" : isAbsolute(arg) ? nameOf(arg) : arg));
  const rest = names.join(" ").replaceAll(typeScriptLoaders, "").split(" ");
  const other = rest.find((arg) => !isStarter(arg) && !harmlessOptions.test(arg));
  if (other === undefined && rest.some(isRunner)) return;
  throw new NotSimulated(other ? `it is started with ${other}` : "it is no program for Node.js");
}

function programOf(command: readonly string[]): GuestProgram {
  const isScript = (arg: string, at: number): boolean =>
    isAbsolute(arg) && existsSync(arg) && statSync(arg).isFile() && (at > 0 || command.length === 1 || !isStarter(arg));
  const at = command.findIndex(isScript);
  const file = command[at];
  if (file === undefined) throw new NotSimulated("its command names no file of JavaScript or TypeScript");
  const shebang = at === 0 ? /^#!(.*)/.exec(headOf(file))?.[1]?.trim().split(/\s+/) : undefined;
  if (at > 0 || shebang !== undefined || !/^\.[cm]?[jt]s$/.test(extname(file)))
    checkRunner(shebang ?? command.slice(0, at));
  return new GuestProgram(realpathSync(file), command.slice(at + 1));
}

const programs = new Map<string, GuestProgram>();

/** The program of a command whose paths are absolute. Throws `NotSimulated` if Node.js does not run it. */
export function guestProgramOf(command: readonly string[]): GuestProgram {
  const key = command.join("\0");
  const program = programs.get(key) ?? programOf(command);
  programs.set(key, program);
  return program;
}
