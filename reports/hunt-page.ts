// The page of a hunt: its violations, its seeds without a verdict, and its figures. It has no script.
import { htmlPage, looks, markup, section, table, type Content } from "./html.js";
import { verdictNames, verdictTitles } from "./verdict-words.js";

interface Seed {
  readonly seed: number;
  readonly summary: string;
}

export interface HuntPage {
  readonly valid: boolean | "unknown";
  /** The result in one sentence. */
  readonly headline: string;
  /** `again` is the command that shrinks the violation. */
  readonly found: readonly (Seed & { readonly again: string })[];
  readonly withoutVerdict: readonly Seed[];
  readonly figures: Readonly<Record<string, string | number>>;
  /** The hunt may still be under way, so the page reloads itself. */
  readonly live: boolean;
}

export function huntPage({ valid, headline, found, withoutVerdict, figures, live }: HuntPage): string {
  const verdict = verdictTitles[`${valid}`];
  const seeds = (title: string, rows: readonly (readonly Content[])[]): Content =>
    rows.length > 0 && section(title, table(["seed", "what happened"], rows));
  return htmlPage({
    title: `${verdict} · hunt`,
    kind: looks[verdictNames[`${valid}`]].kind,
    heading: verdict,
    headline: markup`<strong>hunt</strong> · ${headline}`,
    live,
    main: [
      seeds(
        "Violations",
        found.map(({ seed, summary, again }) => [String(seed), markup`${summary}<br><code>${again}</code>`]),
      ),
      section("Figures", table(["figure", "value"], Object.entries(figures))),
      seeds(
        "Without a verdict",
        withoutVerdict.map(({ seed, summary }) => [String(seed), summary]),
      ),
    ],
  });
}
