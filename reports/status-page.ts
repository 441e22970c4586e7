// The frame of a page about work that takes time, such as a hunt. It says where and when the work ran, and whether it has ended.
//
// A killed process cannot correct its page. So a page that is under way holds the time of its last update, and its script
// shows that time's age. The script also reloads the page, and puts the reader back where they were.
import { createHash } from "node:crypto";
import { htmlPage, markup, type Html, type HtmlPage } from "./html.js";

export interface PageStatus {
  /** Where the nodes run, such as `local`. */
  readonly backends: readonly string[];
  /** When the work began, and when its process last gave a sign of life, as ISO times. */
  readonly began: string;
  readonly updated: string;
  /** What the process is doing, and the command that goes on if it was killed. Null once it has ended. */
  readonly underWay: { readonly activity: string; readonly resume?: string | undefined } | null;
}

/** Like `htmlPage`. While the work is under way, the page reloads itself. */
export function statusPage(page: Omit<HtmlPage, "byline" | "script">, status: PageStatus): string {
  const sha256 = createHash("sha256").update(script).digest("base64");
  return htmlPage({ ...page, byline: bylineOf(status), script: { text: script, sha256 } });
}

const timeTag = (iso: string): Html =>
  markup`<time datetime="${iso}">${iso.slice(0, 10)} ${iso.slice(11, 19)} UTC</time>`;

function bylineOf({ backends, began, updated, underWay }: PageStatus): Html {
  const start = markup`${backends.length > 0 && `Backend: ${backends.join(", ")} · `}Began ${timeTag(began)}`;
  if (underWay === null) return markup`<p>${start} · Ended ${timeTag(updated)}</p>`;

  const { activity, resume } = underWay;
  const advice = resume !== undefined && markup` To go on, run <code>${resume}</code>`;
  return markup`${[
    markup`<p>${start}</p>`,
    markup`<p id="under-way"><strong>${activity}.</strong> Last update: ${timeTag(updated)}<span id="age"></span></p>`,
    markup`<p id="silent" hidden><strong>Minos has stopped updating this page, so its process was probably killed.</strong>${advice}</p>`,
  ]}`;
}

const reloadEveryMs = 5_000;
/** A living process updates its page several times within this time. */
const silentAfterMs = 60_000;

/**
 * The reader's place is kept in the entry of the browser's history, which outlasts a reload and needs no permission. New finds
 * push the lower sections down, so the place is measured from a heading. Headings count things, so their numbers are left out.
 */
const script = `{
const all = (selector) => [...document.querySelectorAll(selector)];
const nameOf = (element) => element.textContent.replace(/[\\d,]+|s\\b/g, "");
const headings = all("h2, summary");
const stops = all("a, summary, .wide");
const stopName = (element) => element.getAttribute("href") ?? element.ariaLabel ?? nameOf(element);

const place = history.state;
if (place) {
  for (const title of all("summary")) title.parentElement.open = place.open.includes(nameOf(title));
  for (const table of all(".wide")) table.scrollLeft = place.sideways[stopName(table)] ?? 0;
  stops.find((stop) => stopName(stop) === place.focus)?.focus({ preventScroll: true });
  const heading = headings.find((element) => nameOf(element) === place.heading);
  scrollTo(0, heading ? heading.getBoundingClientRect().top + scrollY - place.top : place.y);
}

const remember = () => {
  const heading = scrollY > 0 ? headings.find((element) => element.getBoundingClientRect().top >= 0) : undefined;
  history.scrollRestoration = "manual";
  history.replaceState({
    open: all("details[open] > summary").map(nameOf),
    sideways: Object.fromEntries(all(".wide").map((table) => [stopName(table), table.scrollLeft])),
    focus: stops.includes(document.activeElement) ? stopName(document.activeElement) : null,
    heading: heading && nameOf(heading),
    top: heading?.getBoundingClientRect().top,
    y: scrollY,
  }, "");
};
addEventListener("beforeunload", remember);

const updated = document.querySelector("#under-way time");
if (updated) {
  const showAge = () => {
    const ageMs = Math.max(0, Date.now() - Date.parse(updated.dateTime));
    const [unit, unitMs] = [["day", 864e5], ["hour", 36e5], ["minute", 6e4]].find(([, ms]) => ageMs >= ms) ?? ["second", 1e3];
    const age = new Intl.RelativeTimeFormat("en").format(-Math.floor(ageMs / unitMs), unit);
    document.querySelector("#age").textContent = ", " + age;
    if (ageMs < ${silentAfterMs}) return;
    document.querySelector("#silent").hidden = false;
    document.querySelector("#under-way strong").hidden = true;
    if (document.querySelector("header.none")) document.querySelector("h1").textContent = document.title = "Stopped";
  };
  showAge();
  setInterval(showAge, 1000);
  // A reload would drop the command that the reader is about to copy.
  setInterval(() => {
    if (!getSelection().isCollapsed) return;
    remember();
    location.reload();
  }, ${reloadEveryMs});
}
}`;
