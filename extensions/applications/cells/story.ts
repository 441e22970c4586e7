// Words a find as its experiment: what Minos does to an id, and what then becomes of it.
import { formatDuration, plural } from "../../../common/index.js";
import { refusalOfIdMs } from "../outside-service/refused-ids.js";
import {
  isKill,
  isSameStep,
  nameOfStep,
  outsideServer,
  type Breakage,
  type Cell,
  type Hit,
  type Variant,
  type WayStep,
} from "./cell.js";
import type { CellFind, Matrix, Symptom } from "./events.js";

const maxKindLength = 90;

function quoted({ kind, shown = kind, nth }: WayStep): string {
  const short = shown.length > maxKindLength ? `${shown.slice(0, maxKindLength - 1).trimEnd()}…` : shown;
  return `\`${short}\`${nth === 1 ? "" : ` (number ${nth})`}`;
}

const clauses: Readonly<Record<Breakage, (step: WayStep, request: string) => string>> = {
  "webhook-twice": ({ caller }, request) => `${caller} gets the ${request} again after it has acknowledged that`,
  "webhook-early": ({ caller }, request) => `${caller} gets the ${request} before that call has its answer`,
  "webhook-at-once": ({ caller }, request) => `${caller} gets the ${request} twice at the same time`,
  "webhook-late": ({ caller }, request) => `${caller} gets the ${request} only after a long delay`,
  "error-answer": ({ caller, server }, request) =>
    `${server} answers ${request} of ${caller} with ${server === outsideServer ? "503" : "an error"}`,
  "other-error": ({ caller, server }, request) =>
    server === outsideServer
      ? `${server} answers ${request} of ${caller} with 429`
      : `${server} refuses ${request} of ${caller} as it would during a failover`,
  "request-lost": ({ caller, server }, request) => `${request} of ${caller} does not reach ${server}`,
  "answer-lost": ({ caller }, request) => `${caller} gets no answer to ${request}, although that was carried out`,
  "failed-after": ({ caller, server }, request) => `${server} carries out ${request} of ${caller} and then answers 500`,
  "killed-before": ({ caller }, request) => `${caller} is killed just before ${request}`,
  "killed-after": ({ caller }, request) => `${caller} is killed just after ${request}`,
  held: ({ caller }, request) => `${caller} waits longer than a lease for the answer to ${request}`,
  "refused-long": ({ server }, request) =>
    `${server} refuses ${request} for one id for ${formatDuration(refusalOfIdMs)}`,
  "refused-for-good": ({ server }, request) => `${server} refuses ${request} for one id for good`,
};

export const clauseOf = ({ step, how }: Hit): string => clauses[how](step, quoted(step));

/** Whether the second hit of a cell repeats the first, when its step is tried again. */
export const isRetry = ({ hits: [first, second] }: Cell): boolean =>
  first !== undefined && first.how === second?.how && nameOfStep(first.step) === nameOfStep(second.step);

export function conditionOf(cell: Cell): string {
  const [first, second] = cell.hits;
  if (first === undefined) return "nothing is broken";
  if (second === undefined) return clauseOf(first);

  return `${clauseOf(first)}, and ${isRetry(cell) ? "the retry fares alike" : `during the recovery ${clauseOf(second)}`}`;
}

export function outcomeOf({ class: name, route, is_listed: isListed, of_later_ids: isOfOthers }: Symptom): string {
  const effect = route === undefined ? `the ${isListed === true ? "listed " : ""}effect` : `\`${route}\``;
  const whose = isOfOthers === true ? " for other ids" : "";
  if (name === "lost effect") return `${effect} never happens${whose}`;
  if (name === "overdue effect") return `${effect} is overdue${whose}`;
  if (name === "duplicate effect") return `${effect} happens more than once${whose}`;
  if (name === "reordered effect") return "the effects of a key come out of order";
  return `the run has the violation "${name}"`;
}

/** Says where in the way a caller must not die. `window` has the steps around the `kills`. */
function describeWindow(window: readonly WayStep[], kills: readonly Hit[]): string | undefined {
  const [from] = window;
  const to = window.at(-1);
  if (from === undefined || to === undefined) return undefined;

  const hasKill = (step: WayStep, how: Breakage): boolean =>
    kills.some((kill) => kill.how === how && isSameStep(kill.step, step));
  const after = hasKill(from, "killed-before") ? [] : [`after ${quoted(from)}`];
  const before = hasKill(to, "killed-after") ? [] : [`before ${quoted(to)}`];
  const bounds = [...after, ...before];
  return `${from.caller} fails ${bounds.length === 0 ? "anywhere on its way" : bounds.join(" and ")}`;
}

/** The find in a sentence, without its full stop. `crashWindow` is empty unless `kills` have lost their ids. */
export function storyOf(symptom: Symptom, cell: Cell, crashWindow: readonly WayStep[], kills: readonly Hit[]): string {
  const load = cell.under_load === true ? " under load" : "";
  const window = describeWindow(crashWindow, kills);
  if (window === undefined) return `If ${conditionOf(cell)}${load}, ${outcomeOf(symptom)}`;

  const example = cell.hits.some(({ how }) => isKill(how)) ? "" : `, as when ${conditionOf(cell)}`;
  return `If ${window}${load}${example}, ${outcomeOf(symptom)}`;
}

/** How far the cells have come, as a sentence. */
export function describeMatrix({ results }: Matrix): string {
  const testedCount = results.filter(({ outcome }) => outcome !== "not-tested").length;
  const failedCount = results.filter(({ outcome }) => outcome === "failed").length;
  return `Minos has tested ${testedCount} of ${plural(results.length, "cell")}, and ${failedCount} failed.`;
}

/** The story of a find with its counts, as a sentence. */
export const describeFind = ({ story, is_confirmed: isConfirmed, failures, repeats }: CellFind): string =>
  `${story} (${isConfirmed ? `${failures} of ${repeats}` : "not confirmed"}).`;

/** Tells the finds of an application apart. */
export function siteOf(
  { class: name, route, of_later_ids: isOfOthers }: Symptom,
  { hits }: Cell,
  window: readonly WayStep[],
): string {
  const [from] = window;
  const to = window.at(-1);
  const place = from === to ? `at ${from?.kind}` : `between ${from?.kind} and ${to?.kind}`;
  const symptom = `${name}${route === undefined ? "" : ` on ${route}`}${isOfOthers === true ? " of other ids" : ""}`;
  return `${place} of ${hits.at(-1)?.step.caller} (${symptom} after ${hits.map(({ how }) => how).join(" and ")})`;
}

export function describeVariant(variant: Variant | undefined): string {
  if (variant === undefined) return "";
  const values = variant.values.join(" or ");
  return variant.modulus === undefined ? ` on the key ${values}` : ` that leaves ${values} modulo ${variant.modulus}`;
}

const asSentence = (clause: string): string => `${clause.replace(/^the /, "The ")}.`;

/** What to do in order to see the symptom, as one sentence for each step. */
export const stepsOfExperiment = (
  symptom: Symptom,
  { hits, variant, under_load: isUnderLoad }: Cell,
): readonly string[] => [
  `Submit an id${describeVariant(variant)}${isUnderLoad === true ? ", among a steady load of others" : ""}.`,
  ...hits.map((hit) => asSentence(clauseOf(hit))),
  `Wait until the application has recovered: ${outcomeOf(symptom)}.`,
];
