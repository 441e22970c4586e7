// Parses a text of EDN or JSON that is in memory, such as one value.
import { MalformedHistory } from "../malformed.js";
import { memorySource, placeIn } from "../source.js";
import type { Edn } from "./cells.js";
import { Scanner } from "./scanner.js";
import { SyntaxMistake } from "./tokens.js";

/** One scanner is reused, because making a new one takes longer than parsing a short text. */
let reusedScanner: Scanner | null = null;
/**
 * The reused scanner is replaced once the number of its parsed strings and keywords (its leaves) plus the bytes of its
 * buffer exceed this limit. Otherwise it would keep that memory for ever.
 */
const maxReusedSize = 1 << 16;

/**
 * Parses all top-level forms, which are the values of the text. If the text ends inside a form, `torn` is the error for
 * that form, and `forms` has the complete ones before it. Throws MalformedHistory for any other mistake of syntax.
 */
export function parseEdn(
  text: string,
  syntax: "edn" | "json" = "edn",
): { readonly forms: readonly Edn[]; readonly torn: MalformedHistory | null } {
  if (
    reusedScanner?.isJson !== (syntax === "json") ||
    reusedScanner.leaves.list.length + reusedScanner.bytes.length > maxReusedSize
  )
    reusedScanner = new Scanner(syntax === "json");

  const forms: Edn[] = [];
  reusedScanner.loadText(text);
  for (;;) {
    const from = reusedScanner.skipBlank();
    try {
      if (!reusedScanner.scanForm()) return { forms, torn: null };
      forms.push(reusedScanner.leaves.formAt(reusedScanner.cells, 0));
    } catch (error) {
      if (!(error instanceof SyntaxMistake)) throw error;
      const place = placeIn(memorySource(reusedScanner.bytes), error.isTorn ? from : error.offset);
      if (error.isTorn) return { forms, torn: new MalformedHistory(error.problem, place) };
      throw new MalformedHistory(error.problem, place);
    }
  }
}
