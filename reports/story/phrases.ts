// Small pieces of English that the parts of a story share.

const conjunction = new Intl.ListFormat("en", { type: "conjunction" });

/** Joins distinct items, as in `n1, n2, and n3`. */
export const listed = (items: Iterable<string>): string => conjunction.format(new Set(items));

/** A longer quotation would push the rest of a story out of view. */
const maxQuotedLength = 150;

export const shortened = (text: string): string =>
  text.length > maxQuotedLength ? `${text.slice(0, maxQuotedLength).trimEnd()}…` : text;

/** Splits a sentence at its backticks, and renders the code between them in one way and the rest in another. */
export function withCode<Part>(sentence: string, code: (text: string) => Part, plain: (text: string) => Part): Part[] {
  return sentence.split(/`([^`]+)`/).map((text, index) => (index % 2 === 1 ? code(text) : plain(text)));
}

/** The words before a log line that all failures of a confirmed find have had. `steps` are the faults that the find needs. */
export const introductionOfLogLine = (steps: readonly string[]): string =>
  steps.length === 0
    ? "Each failure also logged this:"
    : "Each failure also logged this, perhaps only because of the fault:";
