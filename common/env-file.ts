// Reads and writes files of variables, such as `.env`, in the dialect of Docker Compose. Node's `parseEnv` knows
// neither references to other variables nor the form `NAME: value`.

type Variables = Readonly<Record<string, string | undefined>>;

/** Captures the name of a variable, and its value in double quotes, single quotes or none. The value may be missing. */
const assignment =
  /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*(?:[=:][ \t]*(?:"((?:\\[^]|[^"\\])*)"|'((?:\\'|[^'])*)'|(.*))|$)/gm;
/** Matches `$$`, `$NAME` and `${NAME}`. The braces may also hold an operator such as `:-`, and its operand. */
const reference = /\$(?:\$|([A-Za-z_]\w*)|\{(\w+)(?:(:?[-+?])((?:[^{}]|\{[^{}]*\})*))?\})/g;

/** Replaces the references to variables in a text, as Compose does. */
export function interpolate(text: string, variables: Variables): string {
  return text.replaceAll(reference, (_, bare?: string, braced?: string, operator?: string, operand?: string) => {
    const name = bare ?? braced;
    if (name === undefined) return "$";

    const value = variables[name];
    const isMissing = value === undefined || (value === "" && operator?.startsWith(":") === true);
    if (operator?.endsWith("+")) return isMissing ? "" : interpolate(operand ?? "", variables);
    if (operator?.endsWith("-") && isMissing) return interpolate(operand ?? "", variables);
    return value ?? "";
  });
}

/** What the escapes in double quotes mean. A dollar sign is doubled, so that it begins no reference. */
const escapes: Variables = { n: "\n", r: "\r", t: "\t", $: "$$", '"': '"', "\\": "\\" };

/** The variables of a file. References, and names without a value, are looked up in `outer` and in earlier lines. */
export function parseEnvFile(text: string, outer: Variables): Readonly<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const [, name = "", inDoubleQuotes, inSingleQuotes, bare] of text.matchAll(assignment)) {
    const unescaped = inDoubleQuotes?.replaceAll(/\\(.)/g, (escape, letter: string) => escapes[letter] ?? escape);
    const template = unescaped ?? bare?.replace(/\s+#.*/, "").trim();
    const literal = inSingleQuotes?.replaceAll("\\'", "'");

    const value = template === undefined ? (literal ?? outer[name]) : interpolate(template, { ...variables, ...outer });
    if (value !== undefined) variables[name] = value;
  }
  return variables;
}

/** The line of a file that gives a variable this value. */
export function envFileLine(name: string, value: string): string {
  if (/^[\w@%+=:,./-]*$/.test(value)) return `${name}=${value}`;
  if (!/['\\]/.test(value)) return `${name}='${value}'`;
  return `${name}="${value.replaceAll(/["$\\]/g, "\\$&")}"`;
}
