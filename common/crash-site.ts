// Finds the place in the user's code at which a process has crashed, in the stack trace of its last words.
//
// The message of a crash often says little: every KeyError and every nil pointer reads alike. The innermost frame that
// belongs to neither a runtime nor a library tells two such bugs apart:
//
//   File "/app/store.py", line 12, in expire_sessions        ►  expire_sessions in store.py 5d41a0
//     sessions[id].close()
//   File "/usr/lib/python3.14/shelve.py", line 113, in __getitem__
//
// A place must outlast an edit elsewhere in its file. So it has the number of a line only if it has no function's name.
// The hash covers the frame's source code or its column, if the trace has those, and the function of the library that has failed.
// A place with only a function's name may have several bugs, and says so: "some line of replay in log.go 5d41a0".
import { createHash } from "node:crypto";
import { lastExceptionIn } from "./last-exception.js";

interface Format {
  /** Matches one frame, with the groups `file`, and as far as the runtime prints them, `line`, `column`, `name` and `source`. */
  readonly frame: RegExp;
  /** Matches the text of a frame of the runtime or of a library. */
  readonly library: RegExp;
  /** Cuts the trace down to the frames of the exception that has ended the process. */
  readonly ownPart?: (trace: string) => string;
  readonly isInnermostLast?: true;
}

/** The first format of which a trace has a frame decides. */
const formats: readonly Format[] = [
  // Python.
  {
    frame: /File "(?<file>[^"\n]+)", line (?<line>\d+), in (?<name>\S+)(?:\n {4}(?<source>.+))?/g,
    library: /^File "(?:<|[^"]*\/(?:(?:site|dist)-packages|lib(?:64)?\/python[\d.]+)\/)/,
    isInnermostLast: true,
  },
  // Go prints the goroutine that has failed first. Its frames above a call of `panic` are those of deferred functions.
  {
    frame: /^(?<name>\S+)\(.*\)\n\s+(?<file>\S+\.go):(?<line>\d+)/gm,
    library:
      /^(?:runtime|log|sync|reflect|internal)[./]|\/pkg\/mod\/|\/vendor\/|@v\d|\/(?:usr|opt)\/\S*?\bgo[\d.-]*\/src\//,
    ownPart: (trace) => (trace.split(/^goroutine \d+ /m)[1] ?? "").split(/^panic\(.*\n.*/m).at(-1) ?? "",
  },
  // The JVM prints the root cause last.
  {
    frame: /\bat (?:\S+\/)?(?<name>[\w.$<>]+)\((?<file>\w+\.\w+):(?<line>\d+)\)/g,
    library: /^at (?:\S+\/)?(?:java|javax|jdk|sun|kotlin|scala|com\.google\.common)\./,
    ownPart: (trace) => trace.split("Caused by: ").at(-1) ?? "",
  },
  // .NET.
  {
    frame: /\bat (?<name>[^\s(]+)\(.*\) in (?<file>.+):line (?<line>\d+)/g,
    library: /^at (?:System|Microsoft)\./,
  },
  // Rust.
  { frame: /panicked at (?:'.*', )?(?<file>\S+\.rs):(?<line>\d+)/g, library: /\/rustc\/|\.cargo\/|\blibrary\// },
  // Node.js.
  {
    frame: /^\s+at (?:async )?(?:(?<name>[^(\n]+) \()?(?<file>[^()\n]+):(?<line>\d+):(?<column>\d+)\)?/gm,
    library: /\bnode:|\/node_modules\//,
  },
  // Ruby.
  {
    frame: /(?<file>\S+):(?<line>\d+):in [`'](?<name>[^'\n]+)'/g,
    library: /^\S*(?:\/gems\/|\/lib\/ruby\/|<internal:)/,
  },
  // A sanitizer, and `assert` of C.
  {
    frame: /#\d+ 0x[\da-f]+ in (?<name>[^\s(]+).* (?<file>\S+?):(?<line>\d+)/g,
    library: /sanitizer|\/usr\/|\.\.\/sysdeps/,
  },
  { frame: /(?<file>[^\s:]+):(?<line>\d+): (?<name>.+): Assertion `/g, library: /^\/usr\// },
  // PHP.
  { frame: /Uncaught .* in (?<file>\S+\.php):(?<line>\d+)/g, library: /\/vendor\// },
];

/** The name of a function. Compilers number their closures, so a number would change with an edit elsewhere. */
const nameOf = ({ groups }: RegExpExecArray): string => (groups?.["name"] ?? "").replaceAll(/(?<=\$|\.func)\d+/g, "");

/** The place of a crash, such as "replay in log.py 5d41a0". Undefined if the last words have no frame of the user's code. */
export function crashSiteIn(words: Parameters<typeof lastExceptionIn>[0]): string | undefined {
  const trace = lastExceptionIn(words).join("\n");

  for (const { frame, library, ownPart, isInnermostLast } of formats) {
    const printed = [...(ownPart?.(trace) ?? trace).matchAll(frame)];
    const frames = isInnermostLast === true ? printed.toReversed() : printed;
    const [innermost] = frames;
    if (innermost === undefined) continue;

    const own = frames.find(([text]) => !library.test(text));
    return own && describeSite(own, innermost);
  }
  return undefined;
}

const beforeWholeFunction = "some line of ";

/** Whether a place, or the name of a crash that has one, stands for all statements of a function. */
export const isWholeFunction = (site: string): boolean => site.includes(beforeWholeFunction);

function describeSite(own: RegExpExecArray, innermost: RegExpExecArray): string {
  const { file = "", line = "", column = "", source = "" } = own.groups ?? {};
  const fileName = file.split(/[/\\]/).at(-1) ?? "";
  const name = nameOf(own);
  const hasName = name !== "" && !name.endsWith("<anonymous>");

  // Source code is only hashed, because a place is published.
  const hash = createHash("sha256")
    .update(`${source.trim()}${column}\n${nameOf(innermost)}`)
    .digest("hex")
    .slice(0, 6);
  if (!hasName) return `${fileName}:${line} ${hash}`;

  // Two statements may begin in the same column, so only the source code names one for sure.
  return `${source === "" ? beforeWholeFunction : ""}${name} in ${fileName} ${hash}`;
}
