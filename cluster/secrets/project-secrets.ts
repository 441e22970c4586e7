// Learns the secrets in the user's files before a run writes anything, because a node or a client may print whatever it
// can read.
//
// The search begins at the paths that the system and its commands name. It enters folders, and follows what programs
// import and open (references.ts). Every run pays for it, so it has limits, and takes the nearest files first.
import { existsSync, statSync } from "node:fs";
import { basename, join, parse, resolve } from "node:path";
import { orElse, parseEnvFile } from "../../common/index.js";
import {
  fileNames,
  isSecretVariable,
  recognisedSecretsIn,
  withhold,
  withholdEnvironment,
  withholdRandomWords,
  withholdRecognised,
} from "../../history/index.js";
import { namesIn, readText } from "../real/os/index.js";
import { findProgram } from "../real/programs.js";
import { isConfiguration, isEnvFile, isGenerated, isManifest, pathsInCommand, referencesIn } from "./references.js";

const maxVisitedPaths = 3_000;
/** A larger file is most likely data or a compiled program. */
const maxFileBytes = 2 ** 18;
/** Configuration and code each get this much, so that a large program cannot crowd out its settings. */
const maxBytesOfKind = 2 ** 19;

/** Matches a word that is no plain prose: one with both a letter and a digit, or a long number. */
const unusualWord = /^(?:(?=.*\d)(?=.*[A-Za-z]).{6,}|\d{8,})$/;
const stringLiteral = /(["'`]).*?\1/g;
/** Matches the files that are text, but that no program takes its settings from. */
const documentName = /\.(?:md|rst|html|css|svg|map|log|jsonl|sarif)$/;

/**
 * A node may print its configuration, in which any word can be a secret. Masking every word would leave nothing of a
 * log, so the plain ones stay. Of source code, only the strings count.
 */
function withholdUnusualWords(text: string, isConfigurationFile: boolean): void {
  withholdRandomWords(text);
  const values = isConfigurationFile ? text : (text.match(stringLiteral) ?? []).join(" ");
  const words = [...new Set(values.match(/\w[\w+-]*/g))].filter((word) => unusualWord.test(word));
  // The name of a program, such as `python3`, is no secret.
  const isProgramName = (word: string): boolean => /^[a-z-]+\d+[a-z]*$/.test(word) && findProgram(word) !== null;
  for (const value of words) if (!isProgramName(value)) withhold({ name: "", value });
}

/** Captures the name of a setting that has a line of its own, and its value without quotes and without a comment. */
const settingInLine = /^[ \t-]*"?([\w.-]+)"?[ \t]*[:=][ \t]*["']?([^\s"'$/{[].*?)["']?,?(?: [#;].*)?$/gm;

/** A secret may have spaces, as a passphrase does, so the whole rest of its line counts. */
function withholdSecretSettings(text: string): void {
  for (const [, name = "", value = ""] of text.matchAll(settingInLine))
    if (isSecretVariable({ name, value })) withholdRecognised(value.trim());
}

/**
 * In the password file of PostgreSQL and the user list of PgBouncer, no name announces a password. These patterns
 * capture it by its place in the line.
 */
const loginFiles = [
  { name: /pgpass/i, login: /^(?:[^:\n]+:){4}(.+)$/gm },
  { name: /userlist/i, login: /^"[^"\n]*"[ \t]+"(.+)"/gm },
];

function passwordsInLoginFile(path: string, text: string): readonly string[] {
  const formats = loginFiles.filter(({ name }) => name.test(basename(path)));
  return formats.flatMap(({ login }) => Array.from(text.matchAll(login), ([, password = ""]) => password));
}

/** Withholds what may be a secret in a file of configuration or of code. */
export function withholdSecretsOfFile(path: string, text: string): void {
  for (const { value } of recognisedSecretsIn(text, !isConfiguration(path))) withholdRecognised(value);
  for (const password of passwordsInLoginFile(path, text)) withholdRecognised(password);
  if (isConfiguration(path)) withholdSecretSettings(text);
  // A manifest is full of the checksums of public packages.
  if (!isManifest(path)) withholdUnusualWords(text, isConfiguration(path));

  // A client or a module may read any variable of the user's shell that its source names.
  const words = new Set(isConfiguration(path) ? [] : text.match(/\b[A-Z][A-Z\d_]+\b/g));
  for (const name of words) {
    const value = process.env[name];
    if (value?.startsWith("/") === false) withhold({ name, value });
  }
}

/** A client or a node may print the whole environment that it inherits. */
export function withholdInherited(environment: NodeJS.ProcessEnv): void {
  withholdEnvironment(environment);
  for (const value of Object.values(environment))
    if (value?.startsWith("/") === false) withholdUnusualWords(value, true);
}

/** The files of earlier runs are full of ids, which would be taken for keys. */
const holdsResults = (folder: string): boolean =>
  ["latest/plan.json", "hunts/latest", "campaigns/latest", "batch.json", "history.jsonl", "regression.json"].some(
    (name) => existsSync(join(folder, name)),
  );

function noteFileName(path: string): void {
  fileNames.add(basename(path));
  fileNames.add(parse(path).name);
}

/** Withholds the secrets of the environment, and of all that these commands, files and folders lead to. */
export function withholdProjectSecrets(commands: readonly string[], paths: readonly string[]): void {
  withholdInherited(process.env);
  for (const name of namesIn(".")) noteFileName(name);

  const bytesLeft = { configuration: maxBytesOfKind, code: maxBytesOfKind };
  // Many libraries read `.env` without being told its name.
  const queue = new Set([...paths, ...commands.flatMap(pathsInCommand), ".env"].map((path) => resolve(path)));
  const enqueue = (further: readonly string[]): void => {
    for (const path of further) if (queue.size < maxVisitedPaths && !isGenerated(path)) queue.add(path);
  };

  for (const path of queue) {
    const stats = orElse(null, () => statSync(path));
    if (stats === null || /^\/(?:proc|sys)(?:\/|$)/.test(path)) continue;
    noteFileName(path);
    if (stats.isDirectory() && !holdsResults(path)) enqueue(namesIn(path).map((name) => join(path, name)));

    const kind = isConfiguration(path) ? "configuration" : "code";
    const fits = stats.size <= Math.min(maxFileBytes, bytesLeft[kind]);
    if (!stats.isFile() || !fits || documentName.test(path)) continue;
    const text = readText(path) ?? "";
    if (text.includes("\0")) continue;
    bytesLeft[kind] -= stats.size;

    withholdSecretsOfFile(path, text);
    const variables = isEnvFile(path) ? orElse({}, () => parseEnvFile(text, process.env)) : {};
    for (const [name, value] of Object.entries<string>(variables)) withhold({ name, value });

    const { used, mentioned } = referencesIn(path, text);
    enqueue([...used, ...mentioned]);
  }
}
