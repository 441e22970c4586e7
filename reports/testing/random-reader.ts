// A reader of a report who clicks and types at random, and a record of what the page then shows.
import type { Page } from "playwright-core";
import { expect } from "vitest";
import { createRandom } from "../../common/index.js";

/** The menu of exports and the copy buttons act outside the page, and the theme belongs to the reader. */
const controls =
  ":is(button:enabled, summary, a[href^='#'], fieldset label):not(.export *, .copy, .theme, .skip, .log-lines *):visible";
const keysByPart = {
  "#timeline-lanes": ["+", "+", "-", "ArrowLeft", "ArrowRight", "n", "p", "f", "v", "0", "Escape"],
  "#messages .space-time": ["ArrowDown", "ArrowDown", "ArrowUp", "PageDown", "+", "-", "0", "c", "e", "Escape"],
};
const queries = ["get", "key:k1 put", "outcome:failed", "colour:red", "request 1", "a&b=#?%", ""];

/** Returns a function that takes one random step, and says which. */
function randomReader(page: Page, seed: number): () => Promise<string> {
  const random = createRandom(seed, "reader");
  const pick = <Item>(items: readonly Item[]): Item | undefined => items[Math.floor(random.unit() * items.length)];
  const pickElement = async (selector: string) => pick(await page.locator(selector).all());

  async function click(): Promise<string> {
    // A section is drawn first, so that one with many buttons does not get all clicks.
    const part = await pickElement("header.top, nav, main > section");
    const control = pick((await part?.locator(controls).all()) ?? []);
    const text = await control?.textContent();
    await control?.click();
    return `click ${text?.slice(0, 40)}`;
  }
  async function press(): Promise<string> {
    const [selector = "", keys = []] = pick(Object.entries(keysByPart)) ?? [];
    const key = pick(keys) ?? "";
    await (await pickElement(selector))?.press(key);
    return `press ${key} in ${selector}`;
  }
  async function type(): Promise<string> {
    const query = pick(queries) ?? "";
    await (await pickElement("input[type=search]"))?.fill(query);
    return `type ${query}`;
  }
  async function select(): Promise<string> {
    const list = await pickElement("select");
    const index = Math.floor(random.unit() * 4);
    await list?.selectOption({ index });
    return `select ${index}`;
  }
  async function clickChart(): Promise<string> {
    const position = { x: 150 + Math.floor(random.unit() * 800), y: 10 };
    await (await pickElement(".node-strips, .lanes-holder"))?.click({ position });
    return `click a chart at ${position.x}`;
  }
  async function scroll(): Promise<string> {
    const byPx = Math.round((random.unit() - 0.4) * 3000);
    await page.mouse.wheel(0, byPx);
    return `scroll by ${byPx}`;
  }

  return async () => {
    const step = await (pick([click, click, click, click, press, press, type, select, clickChart, scroll]) ?? click)();
    await page.mouse.move(1, 1);
    return step;
  };
}

/** The view, all text, and the state of each control. */
const shownScript = `(() => {
  const { hoverNs, ...view } = window.minos.view();
  const all = (selector) => [...document.querySelectorAll(selector)];
  return {
    view,
    texts: all("header.top, main > section").map((part) => part.innerText),
    controls: all("input, select").map((control) => [control.value, control.checked]),
    pressed: all("[aria-pressed]").map((button) => button.ariaPressed),
    open: all("details").map((details) => details.open),
  };
})()`;

/** The browser writes the address, and some sections follow the view, only after a pause. */
const pauseMs = 400;

/** Waits until the page and its address have come to rest, and returns both. */
export async function shownBy(page: Page): Promise<{ readonly address: string; readonly shown: unknown }> {
  let last = "";
  await expect
    .poll(
      async () => {
        const before = last;
        await page.evaluate(`new Promise((resolve) => setTimeout(() => requestAnimationFrame(resolve), ${pauseMs}))`);
        last = await page.evaluate<string>(`JSON.stringify({ address: location.href, shown: ${shownScript} })`);
        return last === before;
      },
      { timeout: 60_000, interval: 0 },
    )
    .toBe(true);
  return JSON.parse(last) as { address: string; shown: unknown };
}

/** The id of the place that the address names, if the top of the window is within it or near its start. */
export const visiblePlaceOf = (page: Page): Promise<string | null> =>
  page.evaluate(`(() => {
    const place = location.hash.slice(1).split("?")[0] || "top";
    const { top } = document.getElementById(place).getBoundingClientRect();
    const isAtBottom = scrollY + innerHeight >= document.documentElement.scrollHeight - 1;
    return top >= -1 && (top < 120 || isAtBottom) ? place : null;
  })()`);

/** Takes random steps, and expects after each round that the address shows the same in a new page. */
export async function expectAddressToHoldView(page: Page, other: Page, seed: number, rounds: number): Promise<void> {
  const step = randomReader(page, seed);
  const steps: string[] = [];
  await other.setViewportSize(page.viewportSize() ?? { width: 0, height: 0 });
  for (let round = 0; round < rounds; round += 1) {
    for (let count = 0; count < 8; count += 1) steps.push(await step());
    const expected = await shownBy(page);

    await other.goto("about:blank");
    await other.goto(expected.address);
    await other.waitForSelector("html[data-ready]");
    const context = `seed ${seed}: ${steps.join("; ")}`;
    expect(await shownBy(other), context).toEqual(expected);
    expect(await visiblePlaceOf(other), context).not.toBeNull();
  }
}
