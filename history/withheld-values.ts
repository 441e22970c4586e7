// Keeps the values of variables out of all that quotes a node or a client: logs, histories, verdicts, reports, pictures
// and the Markdown of an issue.
//
// `withhold` registers a value that may be a secret, because nothing shows that it is harmless (harmless-values.ts).
// `redacted` then masks it, also in the encodings in which programs print values. Many withheld values are ordinary
// words, such as the name of a database. So, unlike the known secrets of secrets.ts, they are never masked in a plan or
// in a command, where a mask would spoil a rerun. The registry is global to the process.
import {
  fileNames,
  isPassword,
  isSecretVariable,
  privatePartsOf,
  randomWordsIn,
  type Variable,
} from "./harmless-values.js";
import { hiddenSecrets, hideEnvironment, masked, maskedValue, readableValues } from "./secrets.js";
import { isInExistingPath } from "./existing-paths.js";
import { recognisedSecretsIn } from "./secrets-in-files.js";

/** The variables that `withhold` has registered, each under its name and its value. */
export const withheld = new Map<string, Variable>();

/** Registers a variable: from now on, `redacted` masks its value, unless that is plainly harmless. */
export function withhold(variable: Variable): void {
  const key = `${variable.name}=${variable.value}`;
  // A value may be found in several ways, and the strictest one counts.
  const known = withheld.get(key);
  if (known?.isSecret === true || (known !== undefined && variable.isLiteral === true)) return;

  withheld.set(key, variable);
  spellingsByPrefix = null;
}

/** Withholds the words of a text that look like generated keys. */
export function withholdRandomWords(text: string): void {
  for (const value of randomWordsIn(text)) withhold({ name: "", value });
}

/** Masks what a client or a module may print of the environment that it inherits. */
export function withholdEnvironment(environment: Readonly<Record<string, string | undefined>>): void {
  hideEnvironment(environment);
  // The name of a temporary folder looks random too, and a report must be able to name it.
  for (const value of Object.values(environment)) if (value?.startsWith("/") === false) withholdRandomWords(value);
}

export const withheldVariables = (): readonly Variable[] => [...withheld.values()];

/** False for the systems that come with Minos, which get nothing of the user's, and so are spared the costly searches. */
export const mayMeetSecrets = (): boolean => withheld.size + hiddenSecrets.size + fileNames.size > 0;

/** Matches a short word or a short number, which may well mean something else in another place. */
const plainWord = /^(?:[A-Z]?[a-z]{1,12}|[A-Z]{1,12}|\d{1,7})$/;

/** Withholds a value that only its place has shown to be a secret. That is a guess, as in `password: required`. */
export function withholdRecognised(value: string): void {
  withhold({ name: "", value, isSecret: value.length >= distinctiveLength && !plainWord.test(value) });
}

/** The secrets that a program has printed with their names. A number or a short `token` is most likely that of a lock. */
function printedSecretsIn(text: string): readonly string[] {
  return recognisedSecretsIn(text, true).flatMap(({ value, before }) => {
    const isTooShort = value.length < (/token/i.test(before) ? 12 : minLength);
    return isTooShort || /^(?:masked-|[\d.]+$)/.test(value) || readableValues.has(value) ? [] : value;
  });
}

/** The values that `withholdLoggedSecrets` has registered. A server may log a new token with each request. */
export const loggedSecrets = new Set<string>();
const maxLoggedSecrets = 100;
/** A log may add this many beyond that limit, because the logs of other runs in this process may have used it up. */
const minSecretsOfLog = 10;

/** Whether the logs of further runs would have fewer of their secrets withheld than in a new process. */
export const hasManyLoggedSecrets = (): boolean => loggedSecrets.size >= maxLoggedSecrets / 2;

/**
 * Withholds the secrets that a log shows with their names, because a later line may show them without. `ofLog` collects
 * those of one log.
 */
export function withholdLoggedSecrets(text: string, ofLog = loggedSecrets): void {
  const isFull = (): boolean => loggedSecrets.size >= maxLoggedSecrets && ofLog.size >= minSecretsOfLog;
  if (isFull()) return;

  for (const value of printedSecretsIn(text)) {
    if (loggedSecrets.has(value) || isFull()) continue;
    loggedSecrets.add(value);
    ofLog.add(value);
    withholdRecognised(value);
  }
}

/** A shorter text is not masked, because it is most likely something else. */
const minLength = 4;
/** The same limit for a text that is known to be a secret. */
const minSecretLength = 3;
/** A text of this length is masked even inside a longer word. */
const distinctiveLength = 8;

/**
 * The stretches of Base64 that depend only on these bytes. Base64 encodes three bytes at a time, so there is one for
 * each position that the bytes can have in a longer text, such as the `user:password` of an HTTP header.
 */
function base64SpellingsOf(bytes: Buffer): readonly string[] {
  const spellings = [0, 1, 2].flatMap((offset) => {
    const shifted = Buffer.concat([Buffer.alloc(offset), bytes]);
    const start = Math.ceil((offset * 4) / 3);
    const end = Math.floor((shifted.length * 4) / 3);
    return [shifted.toString("base64").slice(start, end), shifted.toString("base64url").slice(start, end)];
  });
  return spellings.filter((spelling) => spelling.length >= distinctiveLength);
}

const asUnicodeEscape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
const asPercentEscape = (character: string): string => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;

/** A text as it is, and as JSON, a URL, Base64 and hexadecimal encode it. Libraries differ in what they escape. */
function spellingsOf(text: string): readonly string[] {
  const bytes = Buffer.from(text);
  const inJson = JSON.stringify(text).slice(1, -1);
  const inUrl = encodeURIComponent(bytes.toString());
  const inStrictUrl = inUrl.replaceAll(/[!'()*]/g, asPercentEscape);

  return [
    text,
    // Log files are masked as Latin-1, with one character for each byte.
    bytes.toString("latin1"),
    inJson,
    Buffer.from(inJson).toString("latin1"),
    inJson.replaceAll(/[^ -~]/g, asUnicodeEscape),
    inJson.replaceAll(/[<>&]/g, asUnicodeEscape),
    inJson.replaceAll("/", "\\/"),
    inUrl,
    inStrictUrl,
    inStrictUrl.replaceAll("%20", "+"),
    inStrictUrl.replaceAll("%2F", "/"),
    bytes.toString("hex"),
    ...base64SpellingsOf(bytes),
  ];
}

interface PrivateText {
  readonly text: string;
  /** Whether the text is known to be a secret, and does not merely lack a sign that it is harmless. */
  readonly isSecret: boolean;
}

/** The texts that give a variable away: its value, its private parts, its lines and its random words. */
function privateTextsOf(variable: Variable): readonly PrivateText[] {
  const privateParts = privatePartsOf(variable);
  if (privateParts.length === 0) return [];
  const parts = privateParts.map(({ text }) => text);
  const passwords = privateParts.filter((part) => isPassword(part, variable.value)).map(({ text }) => text);

  const lines = parts.flatMap((part) => part.split(/\r?\n/).map((line) => line.trim()));
  const texts = [variable.value, ...parts, ...lines, ...parts.flatMap(randomWordsIn)];
  return [...new Set(texts)]
    .map((text) => ({ text, isSecret: isSecretVariable(variable) || passwords.includes(text) }))
    .filter(({ text, isSecret }) => isSecret || variable.isLiteral !== true || !plainWord.test(text))
    .filter(({ text, isSecret }) => text.length >= (isSecret ? minSecretLength : minLength));
}

/** A number for the first `minSecretLength` characters at an offset. */
const prefixKeyAt = (text: string, offset: number): number =>
  (text.charCodeAt(offset) << 14) ^ (text.charCodeAt(offset + 1) << 7) ^ text.charCodeAt(offset + 2);

/**
 * The spellings of all withheld values by their prefix, so that one pass over a log finds any number of them. Null if
 * the index must be built again, because a value was added. Each spelling comes with whether it is that of a secret.
 */
let spellingsByPrefix: Map<number, Map<string, boolean>> | null = null;
/** The size of all registries when the index was built. A further name may make a withheld value harmless. */
let indexedCount = 0;

function currentIndex(): ReadonlyMap<number, ReadonlyMap<string, boolean>> {
  const count = withheld.size + hiddenSecrets.size + readableValues.size + fileNames.size;
  if (spellingsByPrefix !== null && indexedCount === count) return spellingsByPrefix;
  indexedCount = count;

  // A node may print a known secret in an encoding, which only this index finds.
  const secrets = [...hiddenSecrets.keys()]
    .filter((value) => value.length >= distinctiveLength)
    .map((value) => ({ name: "", value, isSecret: true }));

  spellingsByPrefix = new Map();
  for (const { text, isSecret } of [...withheldVariables(), ...secrets].flatMap(privateTextsOf)) {
    for (const spelling of spellingsOf(text)) {
      const key = prefixKeyAt(spelling, 0);
      const spellings = spellingsByPrefix.get(key) ?? new Map<string, boolean>();
      spellings.set(spelling, isSecret || spellings.get(spelling) === true);
      spellingsByPrefix.set(key, spellings);
    }
  }
  return spellingsByPrefix;
}

export interface RedactOptions {
  /** Each mask is as long as the text that it covers, so that offsets stay right. */
  readonly keepsLength?: boolean;
  /** The text is a sentence of Minos. Its terms and its short numbers stay, unless they are known to be secrets. */
  readonly isOwnSentence?: boolean;
}

/** The terms of verdicts and faults. A client or a server often has one of them among its arguments too. */
const terms = new Set(
  `linearizable serializable sequential causal snapshot isolation consistency committed uncommitted repeatable strict read
  register counter queue lock list append bank transfer enqueue dequeue acquire release delete transaction history
  operation request value process check partition kill pause crash restart power cut clock skew disk network delay
  loss majority minority quorum member fault load start stop timeout unavailable violation`.split(/\s+/),
);

/** Whether a sentence of Minos may hold a text by itself: as a term, as a count, or as a value of the history. */
const isOwnWord = (text: string): boolean => /^\d{1,7}$/.test(text) || text.split("-").every((word) => terms.has(word));

/** Matches what a word may follow although it ends in a letter or a digit: `\n`, `%3D`, a colour and the option `-p`. */
const escapeBeforeWord = /(?:\\[nrt]|%[\dA-F]{2}|\[[\d;]*m|[\s"']-p)$/;

/** Whether the occurrence of a spelling at an offset is the withheld value, and not a piece of something else. */
function isValueAt(text: string, offset: number, spelling: string): boolean {
  if (!text.startsWith(spelling, offset)) return false;
  const isNumber = /^\d+$/.test(spelling);
  const isWord = /^[a-z]+$/.test(spelling);
  if (spelling.length >= distinctiveLength && !isNumber && !isWord) return true;

  const before = text.slice(Math.max(0, offset - 12), offset);
  const after = text.charAt(offset + spelling.length);
  // The digits behind a decimal point belong to a timestamp, by which Minos orders the lines of logs.
  const continuesWord = /[A-Za-z\d]$|\d\.$/.test(before) && !escapeBeforeWord.test(before);
  return !continuesWord && !/[A-Za-z\d]/.test(after);
}

/** The length of the beginning of a secret at an offset, if a quote was cut short in that secret. Otherwise 0. */
function cutLengthAt(text: string, offset: number, secret: string): number {
  let length = 0;
  while (length < secret.length && text[offset + length] === secret[length]) length += 1;
  if (length < distinctiveLength || length === secret.length) return 0;

  const endsQuote = /^[…").;]?$/.test(text.charAt(offset + length));
  return endsQuote && !plainWord.test(secret.slice(0, length)) ? length : 0;
}

/** Whether a stretch of a sentence of Minos is something to type: a command, the name of an option, or a path. */
function isToBeTyped(text: string, start: number, end: number): boolean {
  const followsMinosOrDashes = /(?:\bminos |(?<![\w-])--[a-z-]*)$/.test(text.slice(Math.max(0, start - 32), start));
  return (followsMinosOrDashes && plainWord.test(text.slice(start, end))) || isInExistingPath(text, start, end);
}

/** The hosts for which a sentence of Minos proposes a consent. The user must read such a host to decide, and type it. */
function hostsToAllowIn(text: string): readonly string[] {
  const consents = [...text.matchAll(/--allow (host:\S+)/g)].flatMap(([, list = ""]) => list.split(","));
  // A withheld value may be a host with its port, or without it.
  return consents.flatMap((consent) => /^host:(([\w.-]+)(?::\d+)?)/.exec(consent)?.slice(1) ?? []);
}

function withoutWithheld(text: string, options: RedactOptions): string {
  const index = currentIndex();
  const shownHosts = options.isOwnSentence ? hostsToAllowIn(text) : [];

  let result = "";
  // The text before this offset is in the result already, as it was or masked.
  let doneUntil = 0;
  for (let offset = 0; offset <= text.length - minSecretLength; offset++) {
    const candidates = index.get(prefixKeyAt(text, offset));
    if (candidates === undefined) continue;

    for (const [spelling, isSecret] of candidates) {
      const cutLength = isSecret ? cutLengthAt(text, offset, spelling) : 0;
      const end = offset + (cutLength || spelling.length);
      if (end <= doneUntil || (cutLength === 0 && !isValueAt(text, offset, spelling))) continue;
      if (options.isOwnSentence && !isSecret && (isOwnWord(spelling) || shownHosts.includes(spelling))) continue;
      if (options.isOwnSentence && isToBeTyped(text, offset, end)) continue;

      const overlapsMask = offset < doneUntil;
      if (!overlapsMask) result += text.slice(doneUntil, offset);
      if (options.keepsLength) result += text.slice(Math.max(offset, doneUntil), end).replaceAll(/[^\n]/g, "*");
      else if (!overlapsMask) result += hiddenSecrets.get(spelling)?.shown ?? "***";
      doneUntil = end;
    }
  }
  return result + text.slice(doneUntil);
}

function withoutPrintedSecrets(line: string, { keepsLength }: RedactOptions): string {
  const maskOf = (secret: string): string => "*".repeat(keepsLength ? secret.length : 3);
  return printedSecretsIn(line).reduce((result, secret) => result.replaceAll(secret, maskOf), line);
}

/** The text without its secrets and without the withheld values. */
export function redacted(text: string, options: RedactOptions = {}): string {
  if (!mayMeetSecrets()) return masked(text, options.keepsLength);

  const withoutKnown = masked(withoutWithheld(text, options), options.keepsLength);
  return withoutKnown.replaceAll(/[^\n]+/g, (line) => withoutPrintedSecrets(line, options));
}

/** The fields that hold only what a system or a client has said. */
const verbatimFields = new Set(["error", "errors", "call_error", "line", "lines", "log_tail", "panic", "text"]);
/** The fields that hold a command for the user. A command repeats a plan, so it is masked only as a plan is. */
const commandFields = new Set(["rerun", "again", "next"]);

/** A copy of a JSON document in which each message is `redacted`. See `maskedValue` for `except`. */
export const redactedValue = <Value>(value: Value, except: readonly string[] = []): Value =>
  maskedValue(value, except, (text, field) =>
    commandFields.has(field) ? masked(text) : redacted(text, { isOwnSentence: !verbatimFields.has(field) }),
  );
