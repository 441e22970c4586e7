// Finds the secrets in configuration files and in source code, so that a user can share the files of a failed run.
//
// The shared files must still work. So a secret is not replaced by stars, but by a *stand-in* of the same form, which
// is the same in every file. `hideInFile` registers the secrets of a file with secrets.ts, and `withStandIns` replaces
// them. The patterns are heuristics, built from the named pieces below.
import {
  commonWord,
  hiddenSecrets,
  hiddenLongestFirst,
  hide,
  isPlainValue,
  readableValues,
  secretWord,
} from "./secrets.js";

/** A name that announces a secret, such as `db.password`, `ERLANG_COOKIE` or `token_2`. */
const secretName = String.raw`(?<![\w.-])[\w.-]{0,48}?(?:${secretWord}|[_-]pw|cookie|encrypt)(?:ord|d|s)?(?:key|[_-]?\d+|[_-](?:sha|hash|base)\w*)?`;
/** Captures a value without quotes. It ends at a space, a quote, a tag, `&&` or the next parameter of a URL. */
const bareValue = String.raw`(?!-)([^\s"'<&](?:[^\s"'<&]|&(?!&|[\w;-]+=))*?)(?=[,;}\]]*(?:[\s"'<]|$)|&&|&[\w;-]+=)`;
/**
 * Like `bareValue`, but no further word may follow on the line. Otherwise "password: see the manual" would be a secret.
 */
const bareValueAtLineEnd = String.raw`${bareValue}(?=[,;}\]"'<]|[ \t]*(?:[#\\\r-]|$))`;
/**
 * Captures the content of a string literal, after its opening quote. It must not begin with a space, `+`, `,` or `)`,
 * because a quote that stands before one of these characters most likely closes a string, and does not open one.
 */
const stringContent = String.raw`(?![\s+,)])([^"'\n]+)`;
/** What stands between a name and a literal: an operator such as `=`, perhaps a type or a YAML anchor, and a quote. */
const assignment = String.raw`["'\]]{0,2}(?::? \w+(?= =))?\s*(?::=|=>|[:=]|\?\?|\|\||value=)\s*(?:&\w+ )?b?["']`;

/**
 * The forms of secrets in source code, where only a literal can be one. Each pattern has two capturing groups: the text
 * that announces a secret, and the secret.
 */
const formsInCode = [
  // password = "…", and SQL's IDENTIFIED BY '…'
  String.raw`(${secretName}${assignment}|identified by ')${stringContent}`,
  // put("password", "…"), auth=("user", "…") and setPassword("…")
  String.raw`(\(["']${secretName}["'], ?["']|auth=\(["']\w+["'], ?["']|(?:set|with|\.)password\(["'])${stringContent}(?=["']\))`,
  // Tokens of GitHub, Slack and Stripe, and JSON Web Tokens, by their prefixes
  String.raw`\b(gh[opsu]_|github_pat_|xox[bp]-|sk_live_|eyJhbGci)([\w.-]{16,})`,
  // scheme://user:…@host
  String.raw`(://[^\s/:@]{0,256}:)([^\s/'"]{1,256})(?=@)`,
  // The value of an Authorization header
  String.raw`(\bbearer |authorization\W{1,4}basic )([\w+/=.-]{8,})`,
];
/** The forms of secrets in configuration files, where values also appear without quotes. */
const formsInConfiguration = [
  ...formsInCode,
  // PASSWORD=…, ${PASSWORD:-…} and <password>…
  String.raw`(${secretName}(?:=|:-|>|[ \t]+["']))${bareValue}`,
  // "password: …" or "password …" at the end of a line, and a user of a Redis ACL
  String.raw`(${secretName}[ \t]*[:=][ \t]*(?:&\w+ )?|^[ \t]*${secretName}[ \t]+|^user .* >)${bareValueAtLineEnd}`,
  // --password …, also as two items of a list
  String.raw`((?=--)${secretName}["']?,?\s+(?:- )?["']?)${bareValue}`,
];
/** A secret inside a string such as "host=db password=…". It has the same two groups as the forms above. */
const inConnectionString = new RegExp(`(${secretName}=)${bareValue}`, "gi");
/** Matches values that are no secret: a variable, a template, an alias or a list of YAML, a version, or a path. */
const notASecret = /^(?:[$<{[%*&|>=?]|[~^]?\d+\.\d+\.|\.{0,2}\/[a-z][\w.-]*\/|\.\/)/;
/** The name under which the content of a PEM key is registered and reported. */
export const privateKey = "a private key";

/** A quoted string on one line. */
const quotedString = /(["'`]).*?\1/g;
/** A file that is just one word, or just Base64, is a password or a key. */
const wholeFileSecret = /^(?:[^\s={<]{6,}|[\w+/\r\n]{64,})=*\s*$/;
/** Captures the body of a private key in PEM format, whose line breaks may be written as `\n`. */
const pemBody = /BEGIN [\w ]*PRIVATE KEY[\w ]*-----((?:(?:\\n|\s)+[\w+/][\w+/=:,-]*)+)/g;
/** One line of such a body. It must not begin with the `n` of a written `\n`. */
const base64Line = /(?<!\\)[\w+/]{16,}=*/g;

/** Registers the secrets of a file that have a telling name or a known form, so that they are masked from now on. */
export function hideInFile(text: string, isCode: boolean): void {
  const forms = isCode ? formsInCode : formsInConfiguration;
  const matches = forms.flatMap((form) => [...text.matchAll(new RegExp(form, "gim"))]);
  const strings = text.match(quotedString) ?? [];
  const matchesInStrings = strings.flatMap((string) => [...string.matchAll(inConnectionString)]);
  for (const [, before = "", value = ""] of [...matches, ...matchesInStrings]) {
    // A short value under a name such as `sort_key` only names some data, and a short value under `encrypt` is a
    // setting. Neither is a secret.
    const isShortSetting = /(?:[_-]key|encrypt)\W*$/i.test(before) && value.length < 12;
    if (!isShortSetting && !isPlainValue(value) && !notASecret.test(value)) hide(value, before);
  }

  if (!isCode && wholeFileSecret.test(text)) for (const line of text.trim().split(/\s+/)) hide(line, "its content");

  // A log may quote a single line of a key, so each line is hidden by itself too.
  for (const [, body = ""] of text.matchAll(pemBody)) {
    hide(body, privateKey);
    for (const line of body.match(base64Line) ?? []) hide(line, privateKey);
  }
}

/**
 * Matches values that stay as they are, because a stand-in would break the file: the word "secret", a URL with a user,
 * a template, or a list of addresses. A password inside such a value is registered separately, and is replaced.
 */
const structuredValue = /^secret$|:\/\/\S*@|\$\{|^(?:[\w.=@/:-]+:\d{2,5}(?:,|$)){2,}$/;

/** Captures a prefix of up to two letters, such as `GK`, and a key in hexadecimal. */
const hexKey = /^([a-z]{0,2}?)([\da-f-]{16,})$/i;
/** Captures an empty prefix, and a key in Base64. */
const base64Key = /^()([\da-z+/]{20,}=*)$/i;

/**
 * What replaces a hidden value. A key in hexadecimal or Base64 keeps its length and its prefix, so that it still
 * parses.
 */
export function standInOf(value: string): string {
  if (commonWord.test(value) || readableValues.has(value) || structuredValue.test(value)) return value;

  // Each secret gets its position in the registry as a number, so that different secrets get different stand-ins.
  const number = String([...hiddenSecrets.keys()].indexOf(value) + 1);
  const [, prefix = "", key] = hexKey.exec(value) ?? base64Key.exec(value) ?? [];
  if (key === undefined) return `Masked_${number}`;

  const filler = key.slice(number.length).replaceAll(/[^=-]/g, "A");
  return prefix + number + filler;
}

/** The text with a stand-in for each hidden value, and the names of the values that were replaced. */
export function withStandIns(original: string): { readonly text: string; readonly names: readonly string[] } {
  let text = original;
  const names = new Set<string>();
  for (const [value, { patterns, name }] of hiddenLongestFirst()) {
    if (patterns.size === 0 || standInOf(value) === value) continue;

    const replaced = text.replaceAll(new RegExp([...patterns].join("|"), "g"), standInOf(value));
    if (replaced !== text) names.add(name);
    text = replaced;
  }
  return { text, names: [...names] };
}
