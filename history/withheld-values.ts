// Keeps the values of variables out of what people attach to a bug report: the nodes' logs, the HTML report, pictures
// and the Markdown of an issue.
//
// `withhold` registers a value that may be a secret, because nothing shows that it is harmless (harmless-values.ts).
// `redacted` then masks it, also in the encodings in which programs print values. Many withheld values are ordinary
// words, such as the name of a database. So, unlike the known secrets of secrets.ts, they are never masked in a history
// or a plan, where a mask could change a verdict or spoil a rerun. The registry is global to the process.
import { privatePartsOf, randomWordsIn, type Variable } from "./harmless-values.js";
import { hideEnvironment, masked, maskedValue, readableValues } from "./secrets.js";

/** The variables that `withhold` has registered, each under its name and its value. */
export const withheld = new Map<string, Variable>();

/** Registers a variable: from now on, `redacted` masks its value, unless that is plainly harmless. */
export function withhold(variable: Variable): void {
  withheld.set(`${variable.name}=${variable.value}`, variable);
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

/** A shorter text is not masked, because it is most likely something else. */
const minLength = 4;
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

/** The texts that give a variable away: its value, its private parts, its lines and its random words. */
function privateTextsOf(variable: Variable): readonly string[] {
  const parts = privatePartsOf(variable).map(({ text }) => text);
  if (parts.length === 0) return [];

  const lines = parts.flatMap((part) => part.split(/\r?\n/).map((line) => line.trim()));
  const texts = [variable.value, ...parts, ...lines, ...parts.flatMap(randomWordsIn)];
  return [...new Set(texts)].filter((text) => text.length >= minLength);
}

/** A number for the first `minLength` characters at an offset. */
const prefixKeyAt = (text: string, offset: number): number =>
  (text.charCodeAt(offset) << 21) ^
  (text.charCodeAt(offset + 1) << 14) ^
  (text.charCodeAt(offset + 2) << 7) ^
  text.charCodeAt(offset + 3);

/**
 * The spellings of all withheld values by their prefix, so that one pass over a log finds any number of them. Null if
 * the index must be built again, because a value was added.
 */
let spellingsByPrefix: Map<number, Set<string>> | null = null;
/** How many values were readable when the index was built. A further one may make a withheld value harmless. */
let readableCount = 0;

function currentIndex(): ReadonlyMap<number, ReadonlySet<string>> {
  if (spellingsByPrefix !== null && readableCount === readableValues.size) return spellingsByPrefix;
  readableCount = readableValues.size;

  spellingsByPrefix = new Map();
  for (const spelling of withheldVariables().flatMap(privateTextsOf).flatMap(spellingsOf)) {
    const key = prefixKeyAt(spelling, 0);
    spellingsByPrefix.set(key, (spellingsByPrefix.get(key) ?? new Set<string>()).add(spelling));
  }
  return spellingsByPrefix;
}

export interface RedactOptions {
  /** Each mask is as long as the text that it covers, so that offsets stay right. */
  readonly keepsLength?: boolean;
  /** The text is a sentence of Minos. A short number in it is a count or a value of the history, and stays. */
  readonly isOwnSentence?: boolean;
}

/** Matches the escapes after which a word begins although a letter or a digit precedes it: `\n`, `%3D` and a colour. */
const escapeBeforeWord = /(?:\\[nrt]|%[\dA-F]{2}|\[[\d;]*m)$/;

/** Whether the occurrence of a spelling at an offset is the withheld value, and not a piece of something else. */
function isValueAt(text: string, offset: number, spelling: string, { isOwnSentence = false }: RedactOptions): boolean {
  if (!text.startsWith(spelling, offset)) return false;
  const isNumber = /^\d+$/.test(spelling);
  const isWord = /^[a-z]+$/.test(spelling);
  if (spelling.length >= distinctiveLength && !isNumber && !isWord) return true;
  if (isNumber && isOwnSentence && spelling.length < distinctiveLength) return false;

  const before = text.slice(Math.max(0, offset - 12), offset);
  const after = text.charAt(offset + spelling.length);
  // The digits behind a decimal point belong to a timestamp, by which Minos orders the lines of logs.
  const continuesWord = /[A-Za-z\d]$|\d\.$/.test(before) && !escapeBeforeWord.test(before);
  return !continuesWord && !/[A-Za-z\d]/.test(after);
}

function withoutWithheld(text: string, options: RedactOptions): string {
  if (withheld.size === 0) return text;
  const index = currentIndex();

  let result = "";
  // The text before this offset is in the result already, as it was or masked.
  let doneUntil = 0;
  for (let offset = 0; offset <= text.length - minLength; offset++) {
    const candidates = index.get(prefixKeyAt(text, offset));
    if (candidates === undefined) continue;

    for (const spelling of candidates) {
      const end = offset + spelling.length;
      if (end <= doneUntil || !isValueAt(text, offset, spelling, options)) continue;

      const overlapsMask = offset < doneUntil;
      if (!overlapsMask) result += text.slice(doneUntil, offset);
      if (options.keepsLength) result += text.slice(Math.max(offset, doneUntil), end).replaceAll(/[^\n]/g, "*");
      else if (!overlapsMask) result += "***";
      doneUntil = end;
    }
  }
  return result + text.slice(doneUntil);
}

/** The text without its secrets and without the withheld values. */
export const redacted = (text: string, options: RedactOptions = {}): string =>
  masked(withoutWithheld(text, options), options.keepsLength);

/** The fields that hold only what a system or a client has said. */
const verbatimFields = new Set(["error", "errors", "call_error", "line", "lines", "log_tail", "panic", "text"]);

/** A copy of a JSON document in which each message and command is `redacted`. See `maskedValue` for `except`. */
export const redactedValue = <Value>(value: Value, except: readonly string[] = []): Value =>
  maskedValue(value, except, (text, field) => redacted(text, { isOwnSentence: !verbatimFields.has(field) }));
