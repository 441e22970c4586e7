// Finds the secrets in a run's settings and commands. Files show a placeholder for each. Its value stays in the user's
// cache, outside of the folders that people share, so that the run can be repeated on this machine.
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  credentialForms,
  hiddenValues,
  hide,
  hideEnvironment,
  isPlainValue,
  isSecretName,
  placeholder,
} from "../history/index.js";
import { namesIn, readText } from "./real/os/index.js";
import { cacheFolder } from "./real/private-folder.js";
import { UsageError } from "../common/index.js";

/** Any name may hold a secret. So we list the names that do not: those that choose a behaviour, a size or a place. */
const harmlessName =
  /(?:path|opt|option|flag|(?:^|[_-])(?:variant|mode|level|read|write|consistency|isolation|durability|f?sync|ack|engine|arg|bug|mistake|version|tag|image|env|size|byte|limit|timeout|ms|folder|dir|file|home|host|port))s?$/i;
/** Under these names, even a word or a number may be a secret. */
const unclearName = /^name$|(?:^|[_-])(?:key|pin|salt|licen[cs]e)$|pw$/i;

/** Secrets look random. Other values are up to three words (`WiredTiger`), a name (`lz4`), a quantity or an address. */
const ordinaryValues = [
  /^(?!.*(?:[Ss]ecret|SECRET|[Pp]assw|PASSW))(?=.{0,20}$)(?:(?:[A-Z]?[a-z]+|[A-Z]{2,})[_.-]?){1,3}$/,
  /^(?:[a-z]{1,4}\d|[\d.]{1,12}[a-z%]{0,3})$/i,
  /^(?:\w+:\/\/)?[\w.-]*:\d{1,5}(?:\/[a-z]*)?$/,
];

const isPath = (value: string): boolean =>
  (/^\.{0,2}\/.+\//.test(value) && existsSync(dirname(value))) || (/\.\w+$/.test(value) && existsSync(value));
const isOrdinary = (value: string): boolean => ordinaryValues.some((form) => form.test(value));

const isHarmless = (name: string, value: string): boolean =>
  !isSecretName(name) && (isPath(value) || harmlessName.test(name) || (isOrdinary(value) && !unclearName.test(name)));

const folder = (): string => join(cacheFolder(), "secrets");
const variableOf = (name: string): string => `MINOS_${name.replace("-", "_").toUpperCase()}`;
const placeholders = new Map<string, string>();

/** A value keeps its placeholder, so that equal plans stay equal. It is random, because a hash would let people guess. */
function placeholderOf(value: string): string {
  const name = placeholders.get(value) ?? storedName(value);
  placeholders.set(value, name);
  return name;
}

/** The name under which the cache holds a value. A new value is stored first. */
function storedName(value: string): string {
  const name = `masked-${randomBytes(4).toString("hex")}`;
  try {
    const holdsValue = (one: string): boolean => readText(join(folder(), one)) === value;
    const stored = namesIn(folder()).toSorted().find(holdsValue);
    if (stored !== undefined) return stored;
    mkdirSync(folder(), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder(), name), value, { mode: 0o600 });
  } catch {
    // The user has no cache, but the runs of a campaign still get the value.
    process.env[variableOf(name)] = value;
  }
  return name;
}

/** `isNeeded`: the text is part of the plan. Otherwise, and for a `$VARIABLE`, a rerun finds the value where this run did. */
function hideFound(text: string, before: string, isNeeded: boolean): void {
  const variable = /^\$\{?(\w+)\}?$/.exec(text)?.[1];
  const value = variable === undefined ? text : (process.env[variable] ?? "");
  if (value === "" || value.startsWith("$") || isPlainValue(value)) return;
  hide(value, before, isNeeded && variable === undefined ? placeholderOf(value) : undefined);
}

function hideForms(text: string, forms: readonly RegExp[], isNeeded: boolean): void {
  for (const form of forms)
    for (const [, before = "", value = ""] of text.matchAll(form)) hideFound(value, before, isNeeded);
}

/** Hides the value of a setting or a variable that may be any text, unless its name or its value is plainly harmless. */
export function hideSetting(name: string, value: string, isNeeded = true): void {
  if (!isHarmless(name, value)) hideFound(value, `${name}=`, isNeeded);
  hideCredentials(value, isNeeded);
}

/** Hides only the parts of a value that have the form of a credential, such as the password in a URL. */
export const hideCredentials = (value: string, isNeeded = false): void => hideForms(value, credentialForms, isNeeded);

const assignment = /(?<![^\s;&(])([A-Za-z_]\w*)=(?:'([^']*)'|"([^"]*)"|([^\s;&|'"]+))/g;
/** `-u user:secret` and `user:secret@host`. */
const logins = [/((?<=\s)(?:-u|--user)[ =]['"]?[\w.-]+:)([^\s'"]+)/g, /(\w:)([^\s/:'"]+)(?=@)/g];
/** These often mean something else, as in `mkdir -p data` or `-port`. */
const unclearOptions = /((?<=\s)(?:-p ?|--key[ =])['"]?)([^\s'"]+)/g;

/** Hides the secrets in a shell command, and those in the environment that it inherits and may quote. */
export function hideCommand(command: string): void {
  for (const [, name = "", ...values] of command.matchAll(assignment)) hideSetting(name, values.join(""));
  hideForms(command, [...credentialForms, ...logins], true);
  for (const [, option = "", value = ""] of command.matchAll(unclearOptions))
    if (!isHarmless("", value.replace(/=.*/, ""))) hideFound(value, option, true);
  hideEnvironment(process.env);
}

/** Gives a placeholder to each secret in an option that is known from elsewhere, as when the shell has expanded a variable. */
export function keepSecretsOf(option: string): void {
  for (const value of hiddenValues()) if (option.includes(value)) hide(value, "", placeholderOf(value));
}

/** Puts the secrets back into the value of an option. Throws UsageError if one is not known here. */
export function unmasked(text: string, flag: string): string {
  return text.replaceAll(placeholder, (name) => {
    const given = process.env[variableOf(name)];
    const value = given ?? readText(join(folder(), name));
    if (value === null)
      throw new UsageError(
        `${flag} ${text}: ${name} stands for a secret, which only the machine of the first run has kept`,
        `set the variable ${variableOf(name)} to its value, or pass ${flag} with the value itself`,
      );
    placeholders.set(value, name);
    return value;
  });
}

/** Two machines have masked the same work. Lets the placeholders of `theirs` work here too, also in child processes. */
export function adoptPlaceholders(theirs: unknown, ours: unknown): void {
  const [names = [], own = []] = [theirs, ours].map((work) => JSON.stringify(work).match(placeholder) ?? []);
  for (const [at, name] of names.entries()) process.env[variableOf(name)] = unmasked(own[at] ?? name, "the secret");
}
