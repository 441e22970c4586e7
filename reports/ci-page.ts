// The page of `minos ci`: a card for each check that has failed, and a table of all checks with their verdicts and reports.
import { plural } from "../common/index.js";
import { redactedValue } from "../history/index.js";
import { definitionList, type LabelledLine, type RunState } from "./campaign-page.js";
import { markup, section, stateSign, stateStyles, table, type Content, type Html } from "./html.js";
import { statusPage, type PageStatus } from "./status-page.js";

export interface CiPageCheck {
  readonly name: string;
  readonly title: string;
  /** The outcome in a word, and the state of a run whose sign and colour it gets. */
  readonly verdict: string;
  readonly state: RunState;
  readonly detail: string;
  readonly seconds: number | null;
  /** The URL of its report, if a run of it has left one. */
  readonly link: string | null;
  /** Present if the check has failed: the explanation, and the command that shows the failure again. */
  readonly failure?: { readonly lines: readonly LabelledLine[]; readonly again: string | null };
}

export interface CiPage {
  readonly state: RunState;
  readonly heading: string;
  readonly headline: string;
  readonly regressions: readonly CiPageCheck[];
  /** The canaries and the checks of seeds. */
  readonly furtherChecks: readonly CiPageCheck[];
  /** What was tested, and what was not. */
  readonly scope: readonly LabelledLine[];
  readonly status: PageStatus;
}

export function ciPage(unmasked: CiPage): string {
  const { state, heading, headline, regressions, furtherChecks, scope, status } = redactedValue(unmasked);
  const failed = [...regressions, ...furtherChecks].filter(({ failure }) => failure !== undefined);
  const lacksReport = regressions.some((check) => check.state === "valid" && check.link === null);
  const note = markup`<p class="muted">A simulated run that passes is made in memory, and leaves no report.</p>`;

  const main = [
    failed.length > 0 && section(`${plural(failed.length, "check")} did not pass`, failed.map(card)),
    section(plural(regressions.length, "regression"), [checksTable("regression", regressions), lacksReport && note]),
    furtherChecks.length > 0 && section("Further checks", checksTable("check", furtherChecks)),
    scope.length > 0 && section("What was tested", definitionList(scope)),
  ];
  return statusPage({ title: `${heading} · minos ci`, kind: stateStyles[state].kind, heading, headline, main }, status);
}

function card({ name, title, verdict, link, failure }: CiPageCheck): Html {
  return markup`<article class="card"><h3>${name}: ${verdict}</h3>${[
    markup`<p>${title}</p>`,
    definitionList(failure?.lines ?? []),
    link !== null && markup`<p><a class="open" href="${link}">Open the report</a></p>`,
    failure?.again != null && markup`<p><strong>To repeat it, run</strong> <code>${failure.again}</code></p>`,
  ]}</article>`;
}

function checksTable(noun: string, checks: readonly CiPageCheck[]): Html {
  const rows = checks.map(({ name, title, verdict, state, detail, seconds, link }): readonly Content[] => [
    markup`<strong>${name}</strong><br><span class="muted">${title}</span>`,
    markup`${stateSign(state)}&nbsp;${verdict}`,
    detail,
    seconds,
    link === null ? "–" : markup`<a href="${link}" aria-label="the report of ${name}">report</a>`,
  ]);
  return table([noun, "verdict", "why", "seconds", "report"], rows);
}
