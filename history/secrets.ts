// Masks secrets in what people share. Whatever writes a report, a result or a line on the terminal passes it through
// `masked` or `maskedValue`.
//
// A secret is recognised in two ways. Code that knows one, for example from an environment variable, registers it with
// `hide`, and it is then masked wherever it appears. Besides, the common forms of credentials, such as `password=…`,
// are masked by their form. The registry is global to the process.
//
// Whatever quotes a node or a client also loses the values that merely may be secrets; see withheld-values.ts.
import { isInExistingPath } from "./existing-paths.js";

/**
 * Matches the end of a name that refers to a secret but does not hold one, as in `TOKEN_FILE` or `--auth-mode`.
 * `secretWord` must not be followed by this.
 */
const aboutSecret = String.raw`[\w-]{0,32}(?:file|path|dir|mode|method|type|ttl|timeout|[_-]ms)(?![\w-])`;
/** A part of a name that announces a secret, such as "pass", "token" or "api_key", but not "bypass" or "author". */
export const secretWord = String.raw`(?:(?<!by)pass(?:w|phrase|code|(?![a-z]))|pwd|secret|token|credential|auth(?!or(?!iz))|(?:api|access|private|[_-])key(?![a-z]))(?!${aboutSecret})`;
const secretName = new RegExp(secretWord, "i");

/** Whether a name such as `DB_PASS` announces a secret. False does not prove that the value is harmless. */
export const isSecretName = (name: string): boolean => secretName.test(name);

/**
 * Whether a value is a switch such as "on", or a number of up to three digits, perhaps with a unit of time. Such a
 * value is never taken for a secret.
 */
export const isPlainValue = (value: string): boolean =>
  /^(?:true|false|yes|no|on|off|enabled|disabled|none|null|auto|\d{1,3}(?:m?s|m|h)?)$/i.test(value);

/**
 * Matches a placeholder such as `masked-1a2b3c4d`. A placeholder replaces a secret that is needed to repeat the run, so
 * that it stays clear which secret belongs there. Any other secret becomes `***`.
 */
export const placeholder = /masked-[\da-f]{8}/g;

/** Captures a credential: the rest of a quoted string, or else one word. */
const credential = String.raw`((?<=')[^'\\\n][^'\n]*|(?<=")[^"\\\n][^"\n]*|[^\s'"&,;\\\x1b]+)`;

/**
 * The forms of credentials. Each has two capturing groups: the text that announces a credential, and the credential.
 */
export const credentialForms: readonly RegExp[] = [
  // scheme://user:…@host
  String.raw`(://[^\s/:@]{0,256}:)([^\s/'"]{1,256})(?=@)`,
  // password=… and "password": "…"
  String.raw`(${secretWord}[\w-]{0,32}(?:=['"]?|": ?"))${credential}`,
  // --password …
  String.raw`(--[\w-]{0,32}${secretWord}[\w-]{0,32} +['"]?)(?!-)${credential}`,
  // HTTP headers, such as Authorization: Bearer …
  String.raw`((?:authorization|password|cookie|api-key|\bx-[\w-]{0,32}${secretWord}): ?(?:(?:bearer|basic|token) )?|\bbearer )(?!(?:bearer|basic|token) )${credential}`,
].map((source) => new RegExp(source, "gi"));

export interface HiddenValue {
  /** The sources of the regular expressions that find the value in a text. */
  readonly patterns: Set<string>;
  /** The name under which the value was found, such as `DB_PASS`. */
  readonly name: string;
  /** The text that replaces the value. */
  shown: string;
}

/** The values that `hide` has registered. */
export const hiddenSecrets = new Map<string, HiddenValue>();
/** The values that `keepReadable` has registered. */
export const readableValues = new Set<string>();
/** Matches every hidden value. Null if it must be built again, because a value was added. */
let anyHiddenValue: RegExp | null = null;

/** The hidden values, the longest first. One secret may contain another, so the longer one must be replaced first. */
const hiddenLongestFirst = (): readonly (readonly [value: string, entry: HiddenValue])[] =>
  [...hiddenSecrets].sort(([left], [right]) => right.length - left.length);

/**
 * Matches the words that are passwords in many examples, and the words that verdicts use. Masking such a word
 * everywhere would garble commands and messages. So a secret that is such a word is masked only behind its name.
 */
export const commonWord =
  /^(?:minos|test|admin|root|guest|user|password|example|postgres|mysql|redis|client|read|write|stale|lost|valid|unknown)$/i;

/**
 * The pattern that finds a value anywhere in a text, without its name. A value of fewer than 12 characters matches only
 * if no letter or digit touches it, because it could be a part of an unrelated word.
 */
export function patternOf(value: string): string {
  const isShortWord = /^[a-z]{1,11}$/i.test(value);
  // A short word is not masked inside a path, an option or a longer name. But a password may directly follow `-p`,
  // or the `:-` of a variable's default.
  if (isShortWord) return String.raw`(?:(?<![\w/.-])|(?<=[\s"']-p|:-))${value}(?![\w/-]|\.\w)`;
  return value.length >= 12 ? RegExp.escape(value) : `(?<![A-Za-z0-9])${RegExp.escape(value)}(?![A-Za-z0-9])`;
}

/** A value as it is, and as JSON, a shell and a URL quote it. */
function spellingsOf(value: string): readonly string[] {
  const inJson = JSON.stringify(value).slice(1, -1);
  const inShell = value.replaceAll("'", "'\\''");
  // The detour through bytes replaces a lone surrogate, at which encodeURIComponent would throw.
  const inUrl = encodeURIComponent(Buffer.from(value).toString());
  return [value, inJson, inShell, inUrl];
}

/**
 * Registers a secret: from now on, `masked` replaces `value` by `shown`. `before` is the text that stood before the
 * value, such as `PIN=`. A short or common value is masked only behind that text, because elsewhere it is more likely
 * something else.
 */
export function hide(value: string, before: string, shown = "***"): void {
  const name = before.replaceAll(/^\W+|\W+$/g, "");
  const entry = hiddenSecrets.get(value) ?? { patterns: new Set(), name, shown };

  const prefix = RegExp.escape(before.replace(/['"\s]+$/, ""));
  if (prefix !== "") entry.patterns.add(String.raw`(?<=${prefix}['"\\\s]{0,8})${RegExp.escape(value)}(?![A-Za-z0-9])`);

  const minLength = isSecretName(before) && /\D/.test(value) ? 4 : 6;
  const isDistinctive = value.length >= minLength && !commonWord.test(value);
  if (isDistinctive) {
    for (const spelling of spellingsOf(value)) {
      entry.patterns.add(patternOf(spelling));
      // Log files are masked as Latin-1, with one character for each byte. So that spelling of the bytes is needed too.
      entry.patterns.add(patternOf(Buffer.from(spelling).toString("latin1")));
    }
  }

  // If the value is registered twice, a placeholder wins over the stars.
  if (entry.shown === "***") entry.shown = shown;
  hiddenSecrets.set(value, entry);
  anyHiddenValue = null;
}

/** Registers a secret as another process has registered it. */
export function hideAsKnown(value: string, entry: HiddenValue): void {
  const patterns = entry.patterns.union(hiddenSecrets.get(value)?.patterns ?? new Set<string>());
  hiddenSecrets.set(value, { ...entry, patterns });
  anyHiddenValue = null;
}

/** Registers a value that is no secret, whatever its name, such as one that a system lists among its choices. */
export const keepReadable = (value: string): void => void readableValues.add(value);

/** At least eight characters, and neither a path, a number nor "disabled". */
const plausibleSecret = /^(?!\/|\d+$|disabled$).{8}/s;

/** Hides the secrets among environment variables. A client inherits them, and may quote them in an error. */
export function hideEnvironment(environment: Readonly<Record<string, string | undefined>>): void {
  for (const [name, value = ""] of Object.entries(environment))
    if (isSecretName(name) && plausibleSecret.test(value)) hide(value, `${name}=`);
}

export const hiddenValues = (): readonly string[] => [...hiddenSecrets.keys()];

/** A value that is already masked, a variable such as `$PASS`, a `<placeholder>`, or a number. */
const harmlessValue = /^(?:masked-|[$*<]|[\d.]+\W*$)/;

/**
 * Whether a value that has the form of a credential is most likely none. A value that `hide` knows is masked anyway.
 */
function staysReadable(before: string, value: string): boolean {
  // A short `token` is most likely the fencing token of a lock, and a short `…_key` the key of some data.
  const isShortTokenOrKey = /^(?:token|[_-]key)/.test(before) && value.length < 12;
  return isShortTokenOrKey || harmlessValue.test(value) || isPlainValue(value) || readableValues.has(value);
}

/**
 * Builds one pattern for all hidden values. It matches placeholders too, and first, so that `masked` can skip them and
 * does not find a short secret among their digits.
 */
function buildPatternOfHidden(): RegExp {
  const patterns = hiddenLongestFirst().flatMap(([, entry]) => [...entry.patterns]);
  return new RegExp([placeholder.source, ...patterns].join("|"), "g");
}

/** The text without its secrets. With `keepsLength`, each becomes as many stars, so that offsets stay right. */
export function masked(text: string, keepsLength = false): string {
  const maskOf = (value: string, shown = "***"): string => (keepsLength ? "*".repeat(value.length) : shown);

  anyHiddenValue ??= buildPatternOfHidden();
  let result = text.replaceAll(anyHiddenValue, (value, offset: number) => {
    const stays =
      value.startsWith("masked-") || (!keepsLength && isInExistingPath(text, offset, offset + value.length));
    return stays ? value : maskOf(value, hiddenSecrets.get(value)?.shown);
  });

  for (const form of credentialForms) {
    result = result.replaceAll(form, (match, before: string, value: string) =>
      staysReadable(before, value) ? match : before + maskOf(value),
    );
  }
  return result;
}

/**
 * The fields that `maskedValue` never masks, because Minos needs their exact values to repeat a run and to judge it.
 */
const dataFields = [
  "input",
  "output",
  "key",
  "initial",
  "options",
  "spec",
  "point",
  "crash_point",
  "held_call",
  "patch",
  "class",
  "fingerprint",
];
/** The fields that quote a system or a client. Their text is searched for secrets even if it is a single word. */
const quotingFields = [
  "error",
  "errors",
  "call_error",
  "missing",
  "incomplete",
  "reason",
  "message",
  "detail",
  "line",
  "lines",
  "log_tail",
  "logLine",
  "path",
  "idempotency_key",
  "version",
];

/**
 * A copy of a JSON document in which each message and command is `masked`, or has passed another `mask`. The fields in
 * `except` are left alone.
 */
export function maskedValue<Value>(
  value: Value,
  except: readonly string[] = [],
  mask: (text: string, field: string) => string = (text) => masked(text),
): Value {
  const visit = (child: unknown, field: string): unknown => {
    if (dataFields.includes(field) || except.includes(field)) return child;
    if (typeof child === "string") {
      // In other fields, a single word is left alone. It is a name or a path that a reader of the document may need.
      const mayHoldSecret = /[\s=@]/.test(child) || quotingFields.includes(field);
      return mayHoldSecret ? mask(child, field) : child;
    }

    if (typeof child !== "object" || child === null) return child;
    // A list that begins with a number is taken to hold only numbers, and is skipped, because it may be very long.
    if (Array.isArray(child)) return typeof child[0] === "number" ? child : child.map((item) => visit(item, field));
    if (Object.getPrototypeOf(child) !== Object.prototype) return child;
    return Object.fromEntries(Object.entries(child).map(([name, item]) => [name, visit(item, name)]));
  };
  return visit(value, "") as Value;
}
