// Reads a file of EDN or JSON maps: one per line, or all in one vector, list or array.
import type { TextPlace, TornLine } from "../document.js";
import { jsonErrorOffset } from "../json-offset.js";
import { MalformedHistory, orMalformed } from "../malformed.js";
import { parseEdn, placesIn, type Edn } from "./parse.js";

export interface Forms {
  readonly forms: readonly Edn[];
  readonly placeOf: (form: Edn) => TextPlace;
  readonly torn: TornLine | null;
  readonly warnings: readonly string[];
}

export const listNeverClosed = "the list of events is never closed: the end of the file may be missing";

/** Throws MalformedHistory. */
export function readForms(
  text: string,
  syntax: "edn" | "json",
  keep?: Parameters<typeof parseEdn>[2],
  placeAt = placesIn(text),
): Forms {
  let { forms, torn } = parseEdn(text, syntax, keep);
  const warnings: string[] = [];
  if (torn !== null && forms.length === 0 && /[[(]/.test(text.charAt(torn.from))) {
    // An unclosed list was cut short. Read its items like lines.
    ({ forms, torn } = parseEdn(`${text.slice(0, torn.from)} ${text.slice(torn.from + 1)}`, syntax, keep));
    warnings.push(listNeverClosed);
  }
  // Only a file that ends in mid-line was cut there.
  if (torn !== null && (forms.length === 0 || text.endsWith("\n"))) throw torn;
  if (syntax === "json") checkJson(text.slice(0, torn?.from ?? text.length), forms, placeAt);
  return {
    forms: forms.length === 1 ? itemsOf(forms[0]) : forms,
    placeOf: ({ at }) => placeAt(at),
    torn: torn === null ? null : { line: torn.line ?? 0, text: text.slice(torn.from) },
    warnings,
  };
}

/**
 * Like `readForms`, but converts each line at once, because all forms of a long file may not fit
 * into memory. A mistake of syntax is reported before one of `itemOf`.
 */
export function readItems<Item>(
  text: string,
  syntax: "edn" | "json",
  itemOf: (form: Edn, placeOf: Forms["placeOf"]) => Item,
): Omit<Forms, "forms" | "placeOf"> & { readonly items: readonly Item[] } {
  const placeAt = placesIn(text);
  const placeOf = ({ at }: Edn): TextPlace => placeAt(at);
  const later: Item[] = [];
  const mistakes: MalformedHistory[] = [];
  const keep = (form: Edn, count: number): Edn => {
    // The first form may be the list of all others.
    if (count === 0) return form;
    const item = mistakes.length > 0 ? null : orMalformed(() => itemOf(form, placeOf));
    if (item instanceof MalformedHistory) mistakes.push(item);
    else if (item !== null) later.push(item);
    return { at: form.at, kind: "nil" };
  };
  const { forms, torn, warnings } = readForms(text, syntax, keep, placeAt);
  const first = (later.length + mistakes.length > 0 ? forms.slice(0, 1) : forms).map((form) => itemOf(form, placeOf));
  if (mistakes[0] !== undefined) throw mistakes[0];
  return { items: first.concat(later), torn, warnings };
}

/** What one form holds: a list, or an object with a list called `history` or `operations`. */
function itemsOf(only: Edn | undefined): readonly Edn[] {
  if (only === undefined) return [];
  if (only.kind === "vector" || only.kind === "list") return only.items;
  if (only.kind !== "map") return [only];
  for (const [key, value] of only.entries) {
    const name = key.kind === "keyword" ? key.name : key.kind === "string" ? key.value : "";
    if ((name === "history" || name === "operations") && value.kind === "vector") return value.items;
  }
  return [only];
}

/** Rejects invalid JSON, which the parser accepts. */
function checkJson(text: string, forms: readonly Edn[], placeAt: (offset: number) => TextPlace): void {
  for (const [at, form] of forms.entries()) {
    const one = text.slice(form.at, forms[at + 1]?.at ?? text.length).replace(/[\s,]+$/, "");
    try {
      JSON.parse(one);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      throw new MalformedHistory("expected JSON", placeAt(form.at + jsonErrorOffset(one)));
    }
  }
}
