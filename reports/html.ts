// The building blocks of the static pages about many runs. These pages show text from the system under test, which
// must never become markup. So they are written with the template tag `markup`, which escapes every inserted value
// unless it is the result of another `markup`.

/** Text that is already HTML, and so is inserted without escaping. */
export class Html {
  constructor(readonly text: string) {}
}

/** A value in a template. Null and false render nothing; lists are concatenated. */
export type Content = Html | string | number | false | null | readonly Content[];

export function escapeHtml(text: string): string {
  return text
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;")
    .replaceAll("'", "&#39;");
}

function textOf(content: Content): string {
  if (content === null || content === false) return "";
  if (content instanceof Html) return content.text;
  return typeof content === "object" ? content.map(textOf).join("") : escapeHtml(String(content));
}

/** A template tag that escapes its values: markup`<b>${"a < b"}</b>` gives `<b>a &lt; b</b>`. */
export function markup(parts: TemplateStringsArray, ...contents: readonly Content[]): Html {
  // `String.raw` is used only to interleave the fixed parts with the escaped values.
  return new Html(String.raw({ raw: parts }, ...contents.map(textOf)));
}

export const section = (title: string, body: Content): Html =>
  markup`<section>${title !== "" && markup`<h2>${title}</h2>`}${body}</section>`;

/** The CSS class (`kind`) and the sign for each way in which a run can end: with a verdict, or without one. */
export const stateStyles = {
  valid: { kind: "good", sign: "✓" },
  violation: { kind: "bad", sign: "✗" },
  unknown: { kind: "unsure", sign: "?" },
  crash: { kind: "bad", sign: "!" },
  "bad usage": { kind: "unsure", sign: "!" },
  "not run": { kind: "none", sign: "–" },
};

export const stateSign = (state: keyof typeof stateStyles): Html =>
  markup`<span class="mark ${stateStyles[state].kind}" aria-hidden="true">${stateStyles[state].sign}</span>`;

/** A table cell. Numbers are right-aligned, with thousands separators. */
function cell(content: Content): Html {
  return typeof content === "number"
    ? markup`<td class="number">${content.toLocaleString("en-US", { maximumFractionDigits: 1 })}</td>`
    : markup`<td>${content}</td>`;
}

/** A table that scrolls sideways if it is too wide. */
export function table(heads: readonly string[], rows: readonly (readonly Content[])[]): Html {
  const headCells = heads.map((name, column) =>
    rows.some((row) => typeof row[column] === "number")
      ? markup`<th scope="col" class="number">${name}</th>`
      : markup`<th scope="col">${name}</th>`,
  );
  const bodyRows = rows.map((row) => markup`<tr>${row.map(cell)}</tr>`);
  return scrollableRegion(
    heads.filter(Boolean).join(", "),
    markup`<table><thead><tr>${headCells}</tr></thead><tbody>${bodyRows}</tbody></table>`,
  );
}

/** Wraps content in a region that scrolls sideways. `label` names the region for screen readers. */
export const scrollableRegion = (label: string, body: Html): Html =>
  markup`<div class="wide" tabindex="0" role="region" aria-label="${label}">${body}</div>`;

export interface HtmlPage {
  readonly title: string;
  /** The CSS class that colours the header: `good`, `bad`, `unsure` or `none`. */
  readonly kind: string;
  readonly heading: string;
  /** The sentence below the heading. */
  readonly headline: Content;
  readonly main: Content;
  /** What follows the headline, such as the date. */
  readonly byline?: Content;
  /** The only script that the page may run, with its hash for the Content Security Policy. */
  readonly script?: { readonly text: string; readonly sha256: string };
}

/** A complete page that loads nothing. */
export function htmlPage({ title, kind, heading, headline, main, byline = null, script }: HtmlPage): string {
  const scriptSource = script !== undefined && markup`; script-src 'sha256-${script.sha256}'`;
  return markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'${scriptSource}">
<title>${title} · Minos</title>
<style>${new Html(style)}</style>
</head>
<body>
<header class="${kind}"><h1>${heading}</h1><p>${headline}</p>${byline}</header>
<main>${main}</main>${
    script !== undefined &&
    markup`
<script>${new Html(script.text)}</script>`
  }
</body>
</html>
`.text;
}

const style = `
.number{text-align:right;font-variant-numeric:tabular-nums}
:root{--page:#fafaf8;--panel:#fff;--text:#1b1e22;--muted:#59616a;--line:#d5d7d9;--bad:#c02f06;--bad-soft:#fdf0ea;--good:#0a6f60;--good-soft:#eaf5f2;--unsure:#64479c;--unsure-soft:#f2eefa;color-scheme:light dark}
@media (prefers-color-scheme:dark){:root{--page:#121417;--panel:#181b1f;--text:#e6e8eb;--muted:#9da6b0;--line:#393f46;--bad:#ff7e52;--bad-soft:#2a1a15;--good:#45c4aa;--good-soft:#13231f;--unsure:#b9a0f2;--unsure-soft:#1f1b2a}}
*{box-sizing:border-box}body{margin:0;background:var(--page);color:var(--text);font:15px/1.5 system-ui,sans-serif}
header{padding:1.2rem 1.5rem;border-bottom:1px solid var(--line);border-left:6px solid currentColor}header p{margin:.2rem 0 0;color:var(--text);max-width:120ch}
@media print{:root{--page:#fff;--panel:#fff;--text:#000;--muted:#444;--line:#999;--bad:#9c2503;--good:#085a4e;--unsure:#523a82;--bad-soft:#fff;--good-soft:#fff;--unsure-soft:#fff;color-scheme:light}section{break-inside:avoid}.wide{overflow:visible}}
h1{margin:0;font-size:1.6rem}h2{font-size:1.05rem;margin:0 0 .6rem}main{padding:1rem 1.5rem;max-width:90rem}
section{background:var(--panel);border:1px solid var(--line);border-radius:6px;padding:1rem;margin:0 0 1rem}
.good{color:var(--good)}.bad{color:var(--bad)}.unsure{color:var(--unsure)}.none,.muted{color:var(--muted)}
header.good{background:var(--good-soft)}header.bad{background:var(--bad-soft)}header.unsure{background:var(--unsure-soft)}
.mark{display:inline-block;min-width:1.5em;padding:0 .3em;text-align:center;border:1px solid currentColor;border-radius:4px;font-weight:600;text-decoration:none;line-height:1.5}
a.mark:hover,a.mark:focus-visible{outline:2px solid currentColor;outline-offset:1px}
.mark.good{background:var(--good-soft)}.mark.bad{background:var(--bad-soft)}.mark.unsure{background:var(--unsure-soft)}
.mark small{margin-left:.15em;font-size:.85em}.cell{border-left:4px solid currentColor}.cell.good{background:var(--good-soft)}.cell.bad{background:var(--bad-soft)}.cell.unsure{background:var(--unsure-soft)}.cell .mark{background:var(--panel);font-size:.8rem}.cell strong{display:block;font-size:.85rem;white-space:nowrap}.matrix{border-collapse:separate;border-spacing:3px}
h3{font-size:.95rem;margin:.8rem 0 .3rem}.columns{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(24rem,100%),1fr));gap:1rem}.columns>div{min-width:0}section a:not(.mark){color:inherit}
.marks{display:flex;flex-wrap:wrap;gap:3px}.wide{overflow-x:auto}table{border-collapse:collapse}th,td{padding:.35rem .7rem;border-bottom:1px solid var(--line);text-align:left;font-weight:400;vertical-align:top}
thead th{color:var(--muted);font-size:.85rem}tbody th{font-weight:600;white-space:nowrap}
pre{margin:0;white-space:pre-wrap;overflow-wrap:anywhere;font-size:.85rem}code{font-size:.9em;overflow-wrap:anywhere;user-select:all}
.card{margin:0 0 .8rem;padding:.8rem 1.1rem;border-left:7px solid var(--bad);border-radius:8px;background:var(--bad-soft);overflow-wrap:anywhere}
.card h3{margin:0;font-size:1.25rem;color:var(--bad)}.card p{margin:.35rem 0;max-width:110ch}
.card ol{margin:.35rem 0;padding-left:1.4rem;max-width:110ch;font-weight:600}summary{font-size:1.05rem;font-weight:700;cursor:pointer}details[open] summary{margin-bottom:.6rem}
.actions{display:flex;flex-wrap:wrap;gap:.8rem;align-items:center}
.open{padding:.2rem .7rem;border:1px solid var(--line);border-radius:5px;background:var(--panel);font-weight:600;text-decoration:none}
.charts{display:grid;grid-template-columns:repeat(auto-fill,minmax(13rem,1fr));gap:1rem 1.6rem}
figure{display:flex;flex-direction:column;margin:0}figcaption{flex:1}figcaption strong{font-size:1.4rem}figure svg{display:block;width:100%;height:70px;margin-top:.3rem;border-bottom:1px solid var(--line);overflow:visible}
.area{fill:var(--good-soft)}.line{fill:none;stroke:var(--good);stroke-width:2;vector-effect:non-scaling-stroke}
.coverage{display:grid;grid-template-columns:auto minmax(0,1fr);gap:.3rem 1.2rem;margin:0}.coverage dt{grid-column:1;font-weight:600}.coverage dt::first-letter{text-transform:uppercase}.coverage dd{grid-column:2;margin:0;max-width:100ch;overflow-wrap:anywhere}
.axis{display:flex;justify-content:space-between;font-size:.8rem}
.pairs th,.pairs td{padding:.05rem .7rem;font-size:.85rem}.pairs td{text-align:center;border:1px solid var(--panel)}
.pairs td.good{background:var(--good-soft)}.pairs td.unsure{background:var(--unsure-soft)}.pairs td.bad{background:var(--bad-soft);font-weight:700}
ul{margin:0;padding-left:1.2rem}ul.runs{list-style:none;padding:0}ul.runs li{display:flex;gap:.7rem;margin:.35rem 0;align-items:baseline}`;
