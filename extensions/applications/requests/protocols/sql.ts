// Turns SQL statements into kinds of requests, by taking their values out:
//
//   insert into outbox values (17, 'a'), (18, 'b')   ──►   INSERT into outbox values (?)
//
// A lost COMMIT means something else in each transaction. So it is named after the transaction's first write, as in
// "COMMIT after INSERT into outbox", and each of these is a kind of its own.

const maxReadLength = 20_000;
const maxKindLength = 300;

/** Matches the comments, the quoted names and the strings of a dialect. A statement may have been cut short in one. */
const quotedParts = {
  postgresql:
    /--.*|\/\*[^]*?(?:\*\/|$)|"[^"]*"|\bE'(?:[^'\\]|\\[^]?|'')*(?:'|$)|'(?:[^']|'')*(?:'|$)|(\$(?:[a-z_]\w*)?\$)[^]*?(?:\1|$)/gi,
  mysql: /(?:-- |#).*|\/\*[^]*?(?:\*\/|$)|`[^`]*`|'(?:[^'\\]|\\[^]?|'')*(?:'|$)|"(?:[^"\\]|\\[^]?|"")*(?:"|$)/g,
  "mysql-without-escapes": /(?:-- |#).*|\/\*[^]*?(?:\*\/|$)|`[^`]*`|'(?:[^']|'')*(?:'|$)|"(?:[^"]|"")*(?:"|$)/g,
};
export type Dialect = keyof typeof quotedParts;

const quoteOfNames: Readonly<Record<Dialect, string>> = { postgresql: '"', mysql: "`", "mysql-without-escapes": "`" };

/** The kind of a request that only prepares a statement. One kind is enough, because none of them changes data. */
export const preparation = "preparation of a statement";
/** Stands for a statement that was prepared before Minos watched its connection. */
export const unknownStatement = "EXECUTE ?";

/** The statement without its values and comments, in one line. */
export function statementWithoutValues(statement: string, dialect: Dialect): string {
  const replaceQuoted = (part: string): string => {
    if (/^[-/#]/.test(part)) return " ";
    return part.startsWith(quoteOfNames[dialect]) ? part.slice(1, -1) : "?";
  };

  const withoutValues = statement
    .slice(0, maxReadLength)
    .replaceAll(quotedParts[dialect], replaceQuoted)
    .replaceAll(/\s+/g, " ")
    .replaceAll(/\b(savepoint|deallocate(?: prepare)?) (?!all\b)[\w-]+/gi, "$1 ?")
    .replaceAll(/(?<!\w)[$-]?\d[\w.]*/g, "?")
    .replaceAll(/\w+/g, (name) => (/\d{4}|[\da-f]{12}/.test(name) ? "?" : name))
    .replaceAll(/\?::\w+(?: with(?:out)? time zone| precision| varying)?/gi, "?");

  // The length of a list depends on the data, and a long list of columns would hide the table.
  const withoutLists = withoutValues
    .replaceAll(/(?:\?|\b(?:null|true|false|default))(?: ?, ?(?:\?|(?:null|true|false|default)\b))+/gi, "?")
    .replaceAll(/(\((?:[^()]|\([^()]*\))*\))(?: ?, ?\1)+/g, "$1");
  return withoutRepeats(withoutLists)
    .replaceAll(/\b(select) (?:(?! from )[^()]){60,}(?= from )/gi, "$1 …")
    .replaceAll(/\((?=[\w ,]{60})(?:\w+, ?)+\w+\)/g, "(…)")
    .replaceAll(/^[ ;]+|[ ;]+$/g, "")
    .replace(/^\w+/, (verb) => verb.toUpperCase());
}

/** A part that a batch repeats for each of its rows has at most this many words and signs. */
const maxRepeatedTokens = 40;

/** Keeps only one of several equal parts with a value that follow each other, such as `WHEN id = ? THEN ?`. */
function withoutRepeats(statement: string): string {
  const kept: string[] = [];
  for (const token of statement.match(/ ?(?:\w+|\S)/g) ?? []) {
    kept.push(token);
    for (let length = 2; length <= maxRepeatedTokens; length += 1) {
      if (kept.at(-1 - length) !== token) continue;

      const last = kept.slice(-length).join("");
      if (last.includes("?") && last === kept.slice(-2 * length, -length).join("")) kept.length -= length;
    }
  }
  return kept.join("");
}

const write =
  /\b(?:(?:insert|replace|merge)(?: ignore)? into|(?<!for |key |do )update|delete from|call|load (?:data|xml) .*? into table) [\w.?]+|\bcopy [\w.?]+(?= ?(?:\([^)]*\) ?)?from\b)/i;

/** Whether a kind is a statement that writes, or the commit of one. */
export const isWrite = (kind: string): boolean => write.test(kind);

/** A query that calls a function may write, as those of job queues do. */
const query = /^select\b.*\bfrom (?![\w."]+ ?\()/i;

export const isReadingStatement = (kind: string): boolean =>
  /^SHOW\b/.test(kind) || (query.test(kind) && !isWrite(kind));

/** Whether a request adds a row, or a document of MongoDB, each time that it succeeds. An upsert does not. */
export const isPlainInsert = (kind: string): boolean =>
  /^(?:with .*\b)?insert /i.test(kind) && !/\b(?:on conflict|on duplicate key|insert ignore)\b/i.test(kind);

const insertOfValues = /^insert into [^\s(]+ ?(?:\([^)]*\) ?)?(?:values|select (?:\* from )?unnest)\b/i;

/** Whether a statement inserts rows in the order of its values. Rows that it selects from a table may have any order. */
export const insertsInOrder = (kind: string): boolean =>
  insertOfValues.test(kind) && !/\b(?:order by|join|from (?!unnest))/i.test(kind);

/** The parts of a statement that may say what it is about. The first that a statement has says most. */
const subjects = [write, /\bfrom [\w.]+(?=\()/i, /\bfrom [\w.]+/i, /(?<=^select )[\w.]+(?=\()/i];

/**
 * The words that name the table or the function that matters in a statement, such as "UPDATE jobs" or "FROM fetch_job".
 * Undefined if the kind has none.
 */
export const subjectOfStatement = (kind: string): string | undefined =>
  subjects.map((pattern) => pattern.exec(kind)?.[0]).find((subject) => subject !== undefined);

/** The table that a statement is about, and whether its answer begins with the key of a row. Undefined if it has no table. */
export function tableOf(kind: string): { readonly name: string; readonly answersWithKey: boolean } | undefined {
  const name = subjectOfStatement(kind)?.split(/[ .]/).at(-1);
  const columns = /^.*\breturning (.*)/i.exec(kind)?.[1] ?? /^select (.*)/i.exec(kind)?.[1];
  // MySQL answers a plain insert with the key of the new row.
  const answersWithKey = columns === undefined ? kind.startsWith("INSERT") : /^(?:\w+\.)*(?:id\b|[*…])/.test(columns);
  return name === undefined ? undefined : { name, answersWithKey };
}

/** Names the requests of one connection. */
export class SqlSession {
  #firstWrite: string | undefined;

  /** The kind of a request that carries out these statements, which have no values any more. */
  kindOf(statements: readonly string[]): string {
    const text = [...new Set(statements)].join("; ");
    if (text === "") return "empty statement";
    if (/^(?:COMMIT|END)(?: work| transaction)?$/i.test(text) && this.#firstWrite !== undefined)
      return `COMMIT after ${this.#firstWrite}`;

    this.#firstWrite ??= write.exec(text)?.[0];
    if (text.length <= maxKindLength) return text;
    // Long statements often differ only in their conditions, which stand at the end.
    return `${text.slice(0, maxKindLength / 2)} … ${text.slice(3 - maxKindLength / 2)}`;
  }

  /** Call this when the server says that no transaction is open. */
  endTransaction(): void {
    this.#firstWrite = undefined;
  }
}

/** The statements of a text that may have several, each with the position at which it begins. */
export function splitStatements(text: string, dialect: Dialect): readonly { start: number; text: string }[] {
  const blanked = text.replaceAll(quotedParts[dialect], (part) => " ".repeat(part.length));
  return [...blanked.matchAll(/[^;]+/g)].map(({ index, 0: { length } }) => ({
    start: index,
    text: text.slice(index, index + length),
  }));
}

const rowLock = /\bfor (?:(?:no key )?update|(?:key )?share)\b|\block in share mode\b/i;

/**
 * The command by which a statement without values changes or locks rows, such as "UPDATE" or "SELECT FOR UPDATE". Only such a
 * statement waits for other transactions, and is refused by a server that is read-only.
 */
export function lockingCommandOf(statement: string): string | undefined {
  if (!/^(?:WITH|SELECT|INSERT|REPLACE|UPDATE|DELETE|MERGE)\b/.test(statement)) return undefined;

  let outermost = statement;
  for (let before = ""; before !== outermost; outermost = outermost.replaceAll(/\([^()]*\)/g, " ")) before = outermost;
  const verb = /\b(?:select|insert|replace|update|delete|merge)\b/i.exec(outermost)?.[0].toUpperCase();
  if (verb !== "SELECT") return verb;

  const lock = rowLock.exec(outermost)?.[0];
  if (lock !== undefined) return `SELECT ${lock.toUpperCase()}`;
  return isWrite(statement) || rowLock.test(statement) ? verb : undefined;
}
