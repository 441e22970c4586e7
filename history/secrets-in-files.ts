// Finds the secrets in configuration files and in source code, so that a user can share the files of a failed run.
//
// A run needs its configuration and its code, so such a file cannot be withheld as a whole. `hideInFile` registers the
// secrets that it recognises with secrets.ts, and stand-ins.ts replaces them. The patterns are heuristics, built from
// the named pieces below.
import type { Part } from "./harmless-values.js";
import { hide, isPlainValue, secretWord } from "./secrets.js";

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
/** What may stand between the name of a program and one of its options. */
const earlierOptions = String.raw`(?:[^\n|;&]{0,200} )?`;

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
  // "password: …" or "password …" at the end of a line
  String.raw`(${secretName}[ \t]*[:=][ \t]*(?:&\w+ )?|^[ \t]*${secretName}[ \t]+)${bareValueAtLineEnd}`,
  // A user of a Redis ACL, whose rights may follow the password
  String.raw`(^user .* >)${bareValue}`,
  // mysql -p…, as in the command of a health check, but not `find /var/lib/mysql -print`
  String.raw`((?<![\w/.-](?<!bin/))(?:mysql|mariadb)[\w-]* ${earlierOptions}-p(?!\d)["']?)${bareValue}`,
  // redis-cli -a … and curl -u user:…
  String.raw`(\b(?:redis|valkey)-cli ${earlierOptions}-a ["']?|\bcurl ${earlierOptions}(?:-u|--user) ["']?[\w.-]+:)${bareValue}`,
  // --password …, also as two items of a list
  String.raw`((?=--)${secretName}["']?,?\s+(?:- )?["']?)${bareValue}`,
];
/** A secret inside a string such as "host=db password=…". It has the same two groups as the forms above. */
const inConnectionString = new RegExp(`(${secretName}=)${bareValue}`, "gi");
/** Matches values that are no secret: a variable, a template, an alias or a list of YAML, a version, or a path. */
const notASecret = /^(?:[$<{[%*&|>=?]|[~^]?\d+\.\d+\.|\.{0,2}\/[a-z][\w.-]*\/|\.\/)/;
/** Matches the directives of nginx that pass a request on to an address. They only look like names of passwords. */
const forwardingDirective = /^\s*(?:proxy|grpc|fastcgi|uwsgi|scgi|memcached)_pass[ \t]+["']?$/;
/** The name under which the content of a PEM key is registered and reported. */
export const privateKey = "a private key";
/** The name under which the content of a file that is just one password is registered and reported. */
export const wholeFile = "its content";

/** A quoted string on one line. */
const quotedString = /(["'`]).*?\1/g;
/** A file that is just one word, or just Base64, is a password or a key. */
const wholeFileSecret = /^(?:[^\s={<]{6,}|[\w+/\r\n]{64,})=*\s*$/;
/** Captures the body of a private key in PEM format, whose line breaks may be written as `\n`. */
const pemBody = /BEGIN [\w ]*PRIVATE KEY[\w ]*-----((?:(?:\\n|\s)+[\w+/][\w+/=:,-]*)+)/g;
/** One line of such a body. It must not begin with the `n` of a written `\n`. */
const base64Line = /(?<!\\)[\w+/]{16,}=*/g;

export interface RecognisedSecret {
  readonly value: string;
  /** The text that has announced the secret, such as `password=`. */
  readonly before: string;
}

const compiled = (forms: readonly string[]): readonly RegExp[] => forms.map((form) => new RegExp(form, "gim"));
const patterns = { code: compiled(formsInCode), configuration: compiled(formsInConfiguration) };

/** Each form has one of these pieces. The forms are slow, so they are tried only on the lines that have one. */
const signOfSecret =
  /pass|pwd|secret|token|credential|auth|(?:api|access|private|[_-])key|[_-]pw|cookie|encrypt|identified by|bearer |gh[opsu]_|github_pat_|xox[bp]-|sk_live_|eyJhbGci|:\/\/[^\s/@]*@|^user |(?:mysql|mariadb).* -p|-cli.* -a |curl .*-u/im;

/** The secrets of a file that have a telling name or a known form. */
export function recognisedSecretsIn(text: string, isCode: boolean): readonly RecognisedSecret[] {
  const isOneSecret = !isCode && wholeFileSecret.test(text);
  const wholeLines = isOneSecret ? text.trim().split(/\s+/) : [];
  // A log may quote a single line of a key, so each line counts by itself too.
  const bodies = text.includes("PRIVATE KEY") ? [...text.matchAll(pemBody)] : [];
  const keys = bodies.flatMap(([, body = ""]) => [body, ...(body.match(base64Line) ?? [])]);

  return [
    ...announcedSecretsIn(text, isCode ? patterns.code : patterns.configuration),
    ...wholeLines.map((value) => ({ value, before: wholeFile })),
    ...keys.map((value) => ({ value, before: privateKey })),
  ];
}

function announcedSecretsIn(wholeText: string, forms: readonly RegExp[]): readonly RecognisedSecret[] {
  if (!signOfSecret.test(wholeText)) return [];

  // A value may stand on the line after its name.
  const lines = wholeText.split("\n").filter((line) => line.trim() !== "");
  const hasSign = lines.map((line) => signOfSecret.test(line));
  const text = lines.filter((_, index) => hasSign[index] === true || hasSign[index - 1] === true).join("\n");

  const matches = forms.flatMap((form) => [...text.matchAll(form)]);
  const strings = (text.match(quotedString) ?? []).filter((string) => string.includes("="));
  const matchesInStrings = strings.flatMap((string) => [...string.matchAll(inConnectionString)]);

  return [...matches, ...matchesInStrings].flatMap(([, before = "", value = ""]) => {
    // A short value under a name such as `sort_key` only names some data, and a short value under `encrypt` is a
    // setting. Neither is a secret.
    const isShortSetting = /(?:[_-]key|encrypt)\W*(?:b["'])?$/i.test(before) && value.length < 12;
    const isSetting = isShortSetting || forwardingDirective.test(before);
    return isSetting || isPlainValue(value) || notASecret.test(value) ? [] : { value, before };
  });
}

/** Registers the recognised secrets of a file, so that they are masked from now on, and get stand-ins. */
export function hideInFile(text: string, isCode: boolean): void {
  for (const { value, before } of recognisedSecretsIn(text, isCode)) hide(value, before);
}

/** Captures what precedes the value in a line such as `user=app`, `user: app` or `"user": "app",`, and the value. */
const pairInLine = /^(\s*"?[A-Za-z_][a-z_.-]*"?\s*(?:=|: )\s*["']?|\s*[A-Z_]+=["']?)([^=\s].*?)["']?,?\s*$/;
/**
 * Matches a line that only gives a file its structure: brackets, a heading such as `[default]`, or the frame of PEM.
 */
const structuralLine = /^\s*(?:[[\]{},]*|\[[a-z ]+\]|"?[a-z_]+"?:\s*[[{]?|-----[A-Z ]+-----)\s*$/;

/**
 * The secrets in a file that is declared to be secret. Each line is one. If there are several lines, the keys of pairs
 * are left out, so that a program can still parse the file when it has stand-ins.
 */
export function secretsInFile(text: string): readonly Part[] {
  const lines = [...text.matchAll(/\S(?:.*\S)?/g)];
  return lines.flatMap(({ 0: line, index }) => {
    if (lines.length === 1) return { text: line, index };
    if (structuralLine.test(line)) return [];

    const [, key = "", value = line] = pairInLine.exec(line) ?? [];
    return { text: value, index: index + key.length };
  });
}
