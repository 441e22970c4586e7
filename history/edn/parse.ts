// Parses a text of EDN or JSON that is in memory, such as one value.
import { MalformedHistory } from "../malformed.js";
import { memorySource, placeIn } from "../source.js";
import type { Edn } from "./cells.js";
import { Scanner } from "./scanner.js";
import { SyntaxMistake } from "./tokens.js";

/** One scanner is reused, because making a new one takes longer than parsing a short text. */
let shared: Scanner | null = null;
/**
 * The scanner is replaced once its leaves and its buffer exceed this size, so that it does not keep memory for ever.
 */
const maxSharedSize = 1 << 16;

/**
 * Parses all top-level forms. If the text ends inside a form, `torn` is the error for that, and `forms` has those
 * before it. Throws MalformedHistory for any other mistake of syntax.
 */
export function parseEdn(
  text: string,
  syntax: "edn" | "json" = "edn",
): { readonly forms: readonly Edn[]; readonly torn: MalformedHistory | null } {
  if (shared?.isJson !== (syntax === "json") || shared.leaves.list.length + shared.bytes.length > maxSharedSize)
    shared = new Scanner(syntax === "json");

  const forms: Edn[] = [];
  shared.loadText(text);
  for (;;) {
    const from = shared.skipBlank();
    try {
      if (!shared.scanForm()) return { forms, torn: null };
      forms.push(shared.leaves.formAt(shared.cells, 0));
    } catch (error) {
      if (!(error instanceof SyntaxMistake)) throw error;
      const place = placeIn(memorySource(shared.bytes), error.isTorn ? from : error.offset);
      if (error.isTorn) return { forms, torn: new MalformedHistory(error.problem, place) };
      throw new MalformedHistory(error.problem, place);
    }
  }
}
