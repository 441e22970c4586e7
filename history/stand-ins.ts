// Replaces private values in the files of a bug report by *stand-ins*: made-up values with which the run still works.
//
// Equal values get equal stand-ins in all files, so a client still knows the password of its server. A stand-in also
// keeps what a system checks: the length, the alphabet of a key, and the structure of a URL.
//
//     RPC_SECRET=9f86d081…0f00a08                RPC_SECRET=1aaaaaaa…aaaaaaa
//     DB=postgres://shop:k3Xq9vTw@db:5432        DB=postgres://masked2:Masked_3@db:5432
import { orElse } from "../common/index.js";
import { isPassword, privatePartsOf, type Variable } from "./harmless-values.js";
import { secretsInFile } from "./secrets-in-files.js";
import { hiddenSecrets, isSecretName, keepReadable, patternOf } from "./secrets.js";

/** The variables whose values are replaced besides the secrets that `hide` knows, by their values. */
export const replacedVariables = new Map<string, Variable>();
/** The private texts that have a stand-in. The position of a text makes its stand-in different from all others. */
const numberedTexts: string[] = [];

/** Registers a variable: from now on, `withStandIns` replaces its value, unless that is plainly harmless. */
export function replaceInFiles(variable: Variable): void {
  const isNew = !replacedVariables.has(variable.value);
  const parts = privatePartsOf(variable);
  if (!isNew || parts.length === 0) return;
  replacedVariables.set(variable.value, variable);

  // A password such as `master` looks harmless by itself, and still needs the stand-in that it has in the URL.
  for (const part of parts) {
    const password = { name: variable.name, value: decoded(part.text) };
    const looksHarmless = privatePartsOf({ ...password, isSecret: false }).length === 0;
    if (looksHarmless && isPassword(part, variable.value)) replaceInFiles({ ...password, isSecret: true });
  }
}

/** Exempts a value from stand-ins, together with its parts and the secrets in it, so that all files still agree. */
export function keepInFiles(variable: Variable): void {
  const secrets = [...hiddenSecrets.keys()].filter((secret) => variable.value.includes(secret));
  const parts = privatePartsOf(variable).map(({ text }) => text);
  for (const text of [variable.value, ...parts, ...secrets]) keepReadable(text);
}

/** Captures a prefix of up to two letters, such as `GK`, and a key in hexadecimal. */
const hexKey = /^([a-z]{0,2}?)([\da-f-]{16,})$/i;
/** A key in Base64, or in its variant for URLs. */
const base64Key = /^(?:[\da-z+/]{20,}=*|[\w-]{20,}=+)$/i;
const ipv4Address = /^\d+\.\d+\.\d+\.\d+$/;
const emailAddress = /^[\w.+-]+@[a-z\d-]+(?:\.[a-z]+)+$/;

/** Makes up a text of the same form as a private one. */
function madeUpLike(text: string): string {
  if (!numberedTexts.includes(text)) numberedTexts.push(text);
  const number = String(numberedTexts.indexOf(text) + 1);

  if (/^\d+$/.test(text)) return `1${number.padStart(text.length - 1, "0")}`;
  // RFC 5737 reserves this network for examples.
  if (ipv4Address.test(text)) return `192.0.2.${number}`;
  if (emailAddress.test(text)) return `masked${number}@example.com`;

  const [, prefix, hex] = hexKey.exec(text) ?? [];
  const isLowerCase = hex === hex?.toLowerCase();
  if (hex !== undefined) return prefix + number + hex.slice(number.length).replaceAll(/[^-]/g, isLowerCase ? "a" : "A");
  if (base64Key.test(text)) return number + text.slice(number.length).replaceAll(/[^=]/g, "A");

  // A name of a host, a bucket or a database must stay in lower case, and a password may need all kinds of characters.
  const word = /^[a-z\d._-]+$/.test(text) ? `masked${number}` : `Masked_${number}`;
  return word.padEnd(text.length, "x");
}

/** The password in a URL is percent-encoded, and must get the same stand-in as the password itself. */
const decoded = (part: string): string => orElse(part, () => decodeURIComponent(part));

/** Whether a text gets a stand-in as the whole value of a variable. A URL that repeats the text must agree with that. */
function isReplaced(text: string): boolean {
  const variable = replacedVariables.get(text);
  return variable !== undefined && privatePartsOf(variable).length > 0;
}

/** The value of a variable with a stand-in for each private part. */
export function standInOf(variable: Variable): string {
  const { value } = variable;
  const parts = privatePartsOf(replacedVariables.get(value) ?? variable, { isPrivateElsewhere: isReplaced });

  let result = "";
  let doneUntil = 0;
  for (const { text, index } of parts) {
    result += value.slice(doneUntil, index) + madeUpLike(text === value ? text : decoded(text));
    doneUntil = index + text.length;
  }
  return result + value.slice(doneUntil);
}

/** The text of a file that is declared to be secret, with a stand-in for each of its values. */
export function standInOfFile(name: string, original: string): string {
  let text = "";
  let doneUntil = 0;
  for (const { text: value, index } of secretsInFile(original)) {
    text += original.slice(doneUntil, index) + standInOf({ name, value, isSecret: true });
    doneUntil = index + value.length;
  }
  return text + original.slice(doneUntil);
}

interface Replacement {
  readonly variable: Variable;
  /** The source of a regular expression that finds the value in a file. */
  readonly pattern: string;
}

/**
 * The pattern that finds a private value in a file. An ordinary word or a short text is replaced only where it is a
 * whole value, as in `"shop"`, `db=shop` or `//shop:`, because elsewhere it may be a keyword or the name of a module.
 */
function patternInFiles({ name, value, isSecret = isSecretName(name) }: Variable): string {
  const isAmbiguous = value.length < 6 || /^(?:[a-z_-]{1,15}|\d+)$/i.test(value);
  if (!isAmbiguous || (isSecret && value.length >= 6)) return patternOf(value);

  const asValue = String.raw`(?<=["'=]|: |:-|-[Uud] |[\s"']-p|://(?:[\w.-]*:)?|://[^\s/]+/)${RegExp.escape(value)}`;
  const inSql = String.raw`(?<=\b(?:USER|ROLE|OWNER|DATABASE|SCHEMA|TO) )${RegExp.escape(value)}\b`;
  return String.raw`${asValue}(?=["'@?&,}\]]|:\S|\s+[-#]|[ \t\r]*$)(?!["']:)|${inSql}`;
}

/**
 * Matches the secrets that a stand-in would break: a template such as `a${B}`, and a URL with a login, whose password
 * is registered and replaced by itself.
 */
const compositeSecret = /\$\{|:\/\/[^\s/@]*:\S*@/;

/** What `withStandIns` replaces, the longest value first, because one value may contain another. */
function replacements(): readonly Replacement[] {
  const ofVariables = [...replacedVariables.values()].flatMap((variable) => {
    const parts = privatePartsOf(variable).flatMap(({ text }) => (text === variable.value ? [] : decoded(text)));
    return [variable, ...parts.map((value) => ({ name: variable.name, value, isSecret: false }))];
  });
  const secrets = [...hiddenSecrets].filter(
    ([value, { patterns }]) => patterns.size > 0 && !compositeSecret.test(value),
  );

  const all = [
    ...ofVariables.map((variable) => ({ variable, pattern: patternInFiles(variable) })),
    ...secrets.map(([value, { name, patterns }]) => ({
      variable: { name, value, isSecret: true },
      pattern: [...patterns].join("|"),
    })),
  ];
  return all.toSorted((left, right) => right.variable.value.length - left.variable.value.length);
}

/** The text with a stand-in for each private value, and the names of the values that were replaced. */
export function withStandIns(original: string): { readonly text: string; readonly names: readonly string[] } {
  let text = original;
  const names = new Set<string>();
  for (const { variable, pattern } of replacements()) {
    const replaced = text.replaceAll(new RegExp(pattern, "gm"), (match) => {
      const standIn = standInOf(variable);
      return standIn === variable.value ? match : standIn;
    });
    if (replaced !== text) names.add(variable.name);
    text = replaced;
  }
  return { text, names: [...names] };
}
