// Compares the confirmed finds of a hunt with the flaws that were planted in its application.
import type { Flaw } from "./flaws.js";

export interface ConfirmedFind {
  readonly classes: readonly string[];
  /** The steps at which the find says that the flaw lies. A find of the steady load names no caller. */
  readonly window: readonly { readonly caller?: string; readonly kind: string }[];
}

type ScoredFlaw = Pick<Flaw, "name" | "symptom" | "guilty">;

export interface Score {
  /** The flaws that no find shows. */
  readonly missed: readonly string[];
  /** How many finds show no flaw. Such a find is either false, or has put a true flaw in the wrong place. */
  readonly findsWithoutFlaw: number;
  readonly findsWithSeveralFlaws: number;
}

/** The names of the flaws that have the find's symptom, and a guilty step inside its window. */
export function flawsShownBy({ classes, window }: ConfirmedFind, flaws: readonly ScoredFlaw[]): readonly string[] {
  const isInWindow = ({ service, request }: Flaw["guilty"][number]): boolean =>
    window.some(({ caller = service, kind }) => caller === service && request.test(kind));

  return flaws
    .filter(({ symptom, guilty }) => classes.includes(`${symptom} effect`) && guilty.some(isInWindow))
    .map(({ name }) => name);
}

export function scoreOf(finds: readonly ConfirmedFind[], flaws: readonly ScoredFlaw[]): Score {
  const shown = finds.map((find) => flawsShownBy(find, flaws));

  return {
    missed: flaws.map(({ name }) => name).filter((name) => !shown.flat().includes(name)),
    findsWithoutFlaw: shown.filter((names) => names.length === 0).length,
    findsWithSeveralFlaws: shown.filter((names) => names.length > 1).length,
  };
}
