// Reduces a line of a log to its kind, so that lines which differ only in numbers, paths or names count as one.
// "Elected leader at term 7" and "Elected leader at term 9" are both of the kind "Elected leader at term".

const maxWordsInKind = 8;
/** Only the start of a line is looked at. */
const maxLineLength = 1_000;

/** Captures the message of a log line in JSON (`"msg": "…"`) or logfmt (`msg="…"`). */
const structuredMessage = /\b(?:msg|message)(?:": ?|=)"((?:[^"\\]|\\.)*)/;
/**
 * Matches a word of prose: a whole word of letters only, which is in lower case, capitalized, or all in capitals. It
 * must not match numbers, paths, quoted names or random ids, so words of only the hex digits a to f are excluded too.
 */
const plainWord = /(?<=^|[\s[(])(?![a-f]+\b|[A-F]+\b)(?:[A-Za-z][a-z]{1,15}|[A-Z]{2,12})(?=[\]):,.;!]*(?:\s|$))/g;
/** Matches the words of a timestamp, such as "Wed", "Dec", "PM" and "UTC", which differ from run to run. */
export const calendarWord =
  /^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|[AP]M|UTC|GMT|[CEMP][SD]T|[CEW]ES?T|[BIJK]ST)$/;

/** The first plain words of a log line's message. An indented line continues another one, so its kind is empty. */
export function kindOfLine(line: string): string {
  if (/^\s/.test(line)) return "";

  const start = line.slice(0, maxLineLength);
  const message = structuredMessage.exec(start)?.[1] ?? start;
  const words = (message.match(plainWord) ?? []).filter((word) => !calendarWord.test(word));
  return words.slice(0, maxWordsInKind).join(" ");
}
