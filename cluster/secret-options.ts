// Keeps secrets out of the files of a run, which people share.
//
// A setting such as `--set token=s3cr3t`, or a client command, may contain a secret. This file guesses which values are
// secret, and registers them with `hide`, so that files show a placeholder such as `masked-1a2b3c4d` instead. The value
// is stored under that name in the user's cache, so the run can still be repeated on this machine. On another machine,
// the variable MINOS_MASKED_1A2B3C4D supplies it.
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  credentialForms,
  fileNames,
  hiddenValues,
  hide,
  isPlainValue,
  isSecretName,
  placeholder,
  randomWordsIn,
  withhold,
  withholdEnvironment,
  withholdRandomWords,
} from "../history/index.js";
import { namesIn, readText } from "./real/os/index.js";
import { findProgram } from "./real/programs.js";
import { cacheFolder } from "./real/private-folder.js";
import { orElse, UsageError } from "../common/index.js";

/**
 * The names of settings that are not secret: those that choose a behaviour, a size or a location. The pattern lists
 * harmless names instead of secret ones, so that a setting with an unforeseen name errs on the side of being hidden.
 */
const harmlessName =
  /(?:path|opt|option|flag|(?:^|[_-])(?:variant|mode|level|read|write|consistency|isolation|durability|f?sync|ack|engine|arg|bug|mistake|version|tag|image|env|size|byte|limit|timeout|ms|folder|dir|file|home|host|port))s?$/i;
/** Names under which even an ordinary word or number may be a secret, such as `pin`. */
const unclearName = /^name$|(?:^|[_-])(?:key|pin|salt|licen[cs]e)$|pw$/i;

/** Up to three short words, such as `WiredTiger` or `v2-fast-path`, unless they mention a secret or a password. */
const fewWords =
  /^(?!.*(?:[Ss]ecret|SECRET|[Pp]assw|PASSW))(?=.{0,20}$)(?:(?:[A-Z]?[a-z]+|[A-Z]{2,}|\b[a-z]\d\b)[_.-]?){1,3}$/;
/** A short name such as `lz4`, or a quantity such as `512mb`. */
const shortNameOrQuantity = /^(?:[a-z]{1,4}\d|[\d.]{1,12}[a-z%]{0,3})$/i;
/** `host:port`, or a URL with a port and without credentials. */
const addressWithPort = /^(?:\w+:\/\/)?[\w.-]*:\d{1,5}(?:\/[a-z]*)?$/;
/** The forms of values that are probably not secrets, because secrets look random. */
const ordinaryValues = [fewWords, shortNameOrQuantity, addressWithPort];

/** Begins with `/`, `./` or `../`, and has a further folder. */
const pathWithFolder = /^\.{0,2}\/.+\//;
const fileExtension = /\.\w+$/;

const isPath = (value: string): boolean =>
  fileNames.has(value) ||
  (pathWithFolder.test(value) && existsSync(dirname(value))) ||
  (fileExtension.test(value) && existsSync(value));
const isOrdinary = (value: string): boolean => ordinaryValues.some((form) => form.test(value));

const isHarmless = (name: string, value: string): boolean =>
  !isSecretName(name) && (isPath(value) || harmlessName.test(name) || (isOrdinary(value) && !unclearName.test(name)));

const secretsFolder = (): string => join(cacheFolder(), "secrets");
/** The environment variable that can supply the secret for a placeholder, such as MINOS_MASKED_1A2B3C4D. */
const variableOf = (name: string): string => `MINOS_${name.replace("-", "_").toUpperCase()}`;
/** The placeholder of each secret that this process has seen, by the secret's value. */
const placeholders = new Map<string, string>();

/**
 * Returns the placeholder for a secret. The same secret always gets the same one on this machine, so that equal plans
 * stay equal. A placeholder is random and not a hash, because a hash would let a reader test guesses of the secret.
 */
function placeholderOf(value: string): string {
  const name = placeholders.get(value) ?? storedName(value);
  placeholders.set(value, name);
  return name;
}

/** Returns the placeholder under which the cache holds a secret. A new secret first gets one, and is stored. */
function storedName(value: string): string {
  const name = `masked-${randomBytes(4).toString("hex")}`;
  try {
    const holdsValue = (fileName: string): boolean => readText(join(secretsFolder(), fileName)) === value;
    const stored = namesIn(secretsFolder()).toSorted().find(holdsValue);
    if (stored !== undefined) return stored;
    mkdirSync(secretsFolder(), { recursive: true, mode: 0o700 });
    writeFileSync(join(secretsFolder(), name), value, { mode: 0o600 });
  } catch {
    // The cache cannot be written. The value goes into the environment instead, so that at least the child processes of
    // this one, such as the runs of a campaign, can restore it.
    process.env[variableOf(name)] = value;
  }
  return name;
}

/** `$NAME` or `${NAME}`. */
const shellVariable = /^\$\{?(\w+)\}?$/;

/**
 * Hides a text that may be a secret. If the text is a shell variable such as `$TOKEN`, hides the variable's value.
 *
 * @param precedingText What stands just before the secret, such as `token=`.
 * @param isInPlan The text is part of the plan, so a later run of the stored plan needs it. Only then is the secret
 * kept in the cache. A later run finds any other secret where this run has found it, such as in its environment.
 */
function hideFound(text: string, precedingText: string, isInPlan: boolean): void {
  const variable = shellVariable.exec(text)?.[1];
  const value = variable === undefined ? text : (process.env[variable] ?? "");
  if (value === "" || value.startsWith("$") || isPlainValue(value)) return;
  hide(value, precedingText, isInPlan && variable === undefined ? placeholderOf(value) : undefined);
}

/** Hides each match of the patterns. Each pattern must capture the text before the secret, and then the secret. */
function hideForms(text: string, forms: readonly RegExp[], isInPlan: boolean): void {
  for (const form of forms)
    for (const [, precedingText = "", value = ""] of text.matchAll(form)) hideFound(value, precedingText, isInPlan);
}

/**
 * Hides the value of a setting or a variable, unless its name or its value is plainly harmless. With `isInPlan`, the
 * value is also kept in the cache, so that the stored plan can be run again.
 */
export function hideSetting(name: string, value: string, isInPlan = true): void {
  if (!isHarmless(name, value)) hideFound(value, `${name}=`, isInPlan);
  hideCredentials(value, isInPlan);
}

/** Hides only the parts of a value that have the form of a credential, such as the password in a URL. */
export const hideCredentials = (value: string, isInPlan = false): void => hideForms(value, credentialForms, isInPlan);

/** `NAME=value` in a shell command. Captures the name, and the value in single quotes, double quotes or none. */
const assignment = /(?<![^\s;&(])([A-Za-z_]\w*)=(?:'([^']*)'|"([^"]*)"|([^\s;&|'"]+))/g;
/** `-u user:secret` and `user:secret@host`. */
const logins = [/((?<=\s)(?:-u|--user)[ =]['"]?[\w.-]+:)([^\s'"]+)/g, /(\w:)([^\s/:'"]+)(?=@)/g];
/**
 * `-p VALUE` and `--key VALUE`. Both often mean something else, as in `mkdir -p data` or `-port`, so such a value is
 * hidden only if it does not look harmless.
 */
const unclearOptions = /((?<=\s)(?:-p ?|--key[ =])['"]?)([^\s'"]+)/g;

/** Hides the secrets in a shell command. Also hides those in the environment, which the command may print. */
export function hideCommand(command: string): void {
  for (const [, name = "", ...values] of command.matchAll(assignment)) hideSetting(name, values.join(""));
  hideForms(command, [...credentialForms, ...logins], true);
  for (const [, option = "", value = ""] of command.matchAll(unclearOptions))
    if (!isHarmless("", value.replace(/=.*/, ""))) hideFound(value, option, true);
  hideKeysIn(command);
  withholdEnvironment(process.env);
}

/** The words of a shell command, without their quotes. */
export const wordsOf = (command: string): readonly string[] => command.match(/[^\s"';|()]+/g) ?? [];

/** Matches a word without dots and slashes that has at least two digits, unlike a class such as `Neo4jClient`. */
const keyLikeWord = /^(?=(?:\D*\d){2})\w[\w+-]*=*$/;

/** Hides the arguments of a shell command that look like generated keys. The name of a file may look so too. */
function hideKeysIn(command: string): void {
  for (const word of wordsOf(command)) {
    if (existsSync(word)) continue;
    withholdRandomWords(word);

    const value = word.replace(/^-[\w-]+=/, "");
    if (keyLikeWord.test(value) && randomWordsIn(value).length > 0) hideFound(value, "", true);
  }
}

/** A larger file is most likely data or a program, and no configuration. */
const maxSearchedBytes = 2 ** 16;

/** Withholds the words of a small file that look like generated keys. Does nothing for any other path. */
export function withholdKeysOfFile(path: string): void {
  const stats = orElse(null, () => statSync(path));
  // The files in /proc have no size, and reading one may block.
  const isSmallFile = stats?.isFile() === true && stats.size > 0 && stats.size <= maxSearchedBytes;
  if (isSmallFile) withholdRandomWords(readText(path) ?? "");
}

/** Withholds each argument of a program that is not plainly harmless. `words` begins with the program. */
export function withholdArguments(words: readonly string[], { isLiteral = false } = {}): void {
  for (const word of words.slice(1)) {
    // A word with spaces is a script for a shell, and most of its words are too common to be masked in a log.
    if (/\s/.test(word)) withholdRandomWords(word);
    else if (!existsSync(word) && findProgram(word) === null) withhold({ name: "", value: word, isLiteral });
  }
}

/**
 * Keeps in the cache each hidden value that occurs in the text of an option, so that the stored plan can be run again.
 * A secret of the environment gets into an option when the user's shell expands a variable, as in `--set a=$TOKEN`.
 */
export function keepSecretsOf(option: string): void {
  for (const value of hiddenValues()) if (option.includes(value)) hide(value, "", placeholderOf(value));
}

/** Puts the secrets back into the value of an option. Throws UsageError if one is not known here. */
export function unmasked(text: string, flag: string): string {
  return text.replaceAll(placeholder, (name) => {
    const fromEnvironment = process.env[variableOf(name)];
    const value = fromEnvironment ?? readText(join(secretsFolder(), name));
    if (value === null)
      throw new UsageError(
        `${flag} ${text}: ${name} is a placeholder for a secret, whose value is stored only on the machine that made the original run`,
        `set the variable ${variableOf(name)} to its value, or pass ${flag} with the value itself`,
      );
    placeholders.set(value, name);
    return value;
  });
}

/**
 * Makes the placeholders of another machine work here too, also in child processes. `theirs` and `ours` are the same
 * plan or options, as each machine has masked them, so their placeholders correspond in order.
 */
export function adoptPlaceholders(theirs: unknown, ours: unknown): void {
  const theirNames: readonly string[] = JSON.stringify(theirs).match(placeholder) ?? [];
  const ourNames: readonly string[] = JSON.stringify(ours).match(placeholder) ?? [];
  for (const [index, name] of theirNames.entries())
    process.env[variableOf(name)] = unmasked(ourNames[index] ?? name, "the secret");
}
