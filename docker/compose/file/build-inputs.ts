// Finds what the build of an image reads from its context. The context is often the whole repository, while the build
// reads only what its Dockerfile copies and its `.dockerignore` lets through.
import { existsSync } from "node:fs";
import { isAbsolute, join, relative, resolve } from "node:path";
import { namesIn, readText } from "../../../cluster/index.js";
import { unescapeDollars, type Build } from "./model.js";

/** A file or a folder that a build reads. */
export interface BuildInput {
  readonly path: string;
  /** Whether `.dockerignore` keeps a file below `path` out of the build. */
  readonly isIgnored?: (file: string) => boolean;
}

const wildcards: Readonly<Record<string, string>> = { "**/": "(?:.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]" };

/**
 * Turns one of Docker's patterns into a regular expression, which matches a relative path and all that lies below it.
 */
function patternOf(glob: string): RegExp {
  const normalized = join(".", glob).replace(/\/$/, "");
  const source = normalized.replaceAll(/\*\*\/?|[*?]|\[[\w^-]+\]|[^\w/]/g, (token) =>
    token.length > 2 && token.startsWith("[") ? token : (wildcards[token] ?? RegExp.escape(token)),
  );
  return new RegExp(`^${source}(?:/|$)`);
}

/** What the `.dockerignore` of a build keeps out of it. */
interface IgnoreRules {
  readonly ignoreFile: string | undefined;
  readonly isIgnored: (file: string) => boolean;
  /** Whether a folder is ignored with all that lies in it. */
  readonly isLeftOut: (folder: string) => boolean;
}

/** Reads the rules for a context. The last rule that matches decides, and `!` makes an exception. */
export function ignoreRulesOf(context: string, dockerfile?: string): IgnoreRules {
  const ofDockerfile = dockerfile === undefined ? [] : [`${dockerfile}.dockerignore`];
  const ignoreFile = [...ofDockerfile, join(context, ".dockerignore")].find(existsSync);
  const text = ignoreFile === undefined ? "" : (readText(ignoreFile) ?? "");
  const lines = text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"));

  const rules = lines.map((line) => ({ ignores: !line.startsWith("!"), pattern: patternOf(line.replace(/^!/, "")) }));
  const isIgnored = (path: string): boolean =>
    path !== context && rules.findLast(({ pattern }) => pattern.test(relative(context, path)))?.ignores === true;

  const exceptions = lines.filter((line) => line.startsWith("!")).map((line) => join(".", line.slice(1)).split("/"));
  const mayLieIn = (folder: string) => (segments: readonly string[]) => {
    const names = relative(context, folder).split("/");
    const anyDepth = segments.findIndex((segment) => segment.includes("**"));
    const fixed = anyDepth === -1 ? segments : segments.slice(0, anyDepth);
    const fits = fixed.slice(0, names.length).every((segment, index) => patternOf(segment).test(names[index] ?? ""));
    return fits && (anyDepth !== -1 || segments.length > names.length);
  };
  return { ignoreFile, isIgnored, isLeftOut: (folder) => isIgnored(folder) && !exceptions.some(mayLieIn(folder)) };
}

/** The paths and patterns that a Dockerfile takes from its context with `COPY`, `ADD` and `RUN --mount`. */
function sourcesIn(dockerfile: string): readonly string[] {
  const instructions = dockerfile.replaceAll(/^\s*#.*\n/gm, "").replaceAll(/\\\s*\n/g, " ");
  const copies = [...instructions.matchAll(/^\s*(?:COPY|ADD)\s+(?!.*--from=)(.*)/gim)].flatMap(([, operands = ""]) => {
    const words = [...operands.matchAll(/"([^"]*)"|[^\s,[\]]+/g)].map(([word, quoted]) => quoted ?? word);
    // The last word is the destination.
    return words.filter((word) => !word.startsWith("--")).slice(0, -1);
  });

  const mounts = [...instructions.matchAll(/--mount=(\S+)/g)].map(([, options = ""]) => options);
  const binds = mounts.filter((options) => !/\bfrom=|\btype=(?!bind)/.test(options));
  return [...copies, ...binds.map((options) => /\b(?:source|src)=([^,]+)/.exec(options)?.[1] ?? ".")];
}

/** The existing paths that a source means. A build argument in the source may have any value, as a wildcard does. */
function expand(source: string, context: string): readonly string[] {
  let paths = [context];
  for (const segment of source.replaceAll(/\$\{[^}]*\}|\$\w+/g, "*").split("/")) {
    const matches = (folder: string) => namesIn(folder).filter((name) => patternOf(segment).test(name));
    const namesAt = (folder: string) => (/[*?[]/.test(segment) ? matches(folder) : [segment]);
    paths = paths.flatMap((folder) => namesAt(folder).map((name) => join(folder, name)));
  }
  return paths.filter(existsSync);
}

/** Lists what a build reads on this machine. A context that is a URL has nothing there. */
export function buildInputsOf(build: Build): readonly BuildInput[] {
  const context = unescapeDollars(build.context ?? "");
  if (!isAbsolute(context)) return [];

  const { dockerfile_inline: inline } = build;
  const dockerfile = resolve(context, build.dockerfile ?? "Dockerfile");
  const { ignoreFile, isIgnored } = ignoreRulesOf(context, dockerfile);

  const sources = sourcesIn(inline === undefined ? (readText(dockerfile) ?? "") : unescapeDollars(inline));
  const copied = sources.flatMap((source) => expand(source, context));
  const furtherContexts = Object.values(build.additional_contexts ?? {}).filter(isAbsolute);
  const ownFiles = [inline === undefined ? dockerfile : [], ignoreFile ?? []].flat();
  return [
    ...[...ownFiles, ...furtherContexts].map((path) => ({ path })),
    ...copied.map((path) => ({ path, isIgnored })),
  ];
}
