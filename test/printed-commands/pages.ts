// Opens pages in Chromium, reads their commands, and follows each of their links.
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { expect } from "vitest";
import { commandsInText } from "./printed.js";

/** The text of each code element, and then that of the page without them. Folded parts count too. */
const textsOfPage = `(() => {
  const body = document.body.cloneNode(true);
  for (const element of body.querySelectorAll("script, noscript, style, button")) element.remove();
  const codes = [...body.querySelectorAll("code, pre")].map((code) => (code.remove(), code.textContent));
  const walker = document.createTreeWalker(body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) codes.push(walker.currentNode.data);
  return codes;
})()`;

const linksOfPage = `[...new Set([...document.querySelectorAll("a[href]")].map((link) => link.getAttribute("href")))]`;

export class Pages {
  /** The addresses that were opened since they were last written. */
  readonly #seen = new Set<string>();

  constructor(private readonly browser: Browser) {}

  /** Returns the commands of the page at `path`, and of all pages that its links lead to. */
  async read(path: string): Promise<readonly string[]> {
    const address = pathToFileURL(path).href;
    // A summary is written again by later commands, whereas the report of a run stays as it is.
    if (path.endsWith("report.html") && this.#seen.has(address)) return [];

    const page = await this.browser.newPage();
    const complaints: string[] = [];
    page.on("pageerror", (error) => complaints.push(error.message));
    try {
      await page.goto(address);
      const commands = await this.#readOpen(page);
      expect.soft(complaints, path).toEqual([]);
      return commands;
    } finally {
      await page.close();
    }
  }

  async #readOpen(page: Page): Promise<readonly string[]> {
    const address = page.url();
    this.#seen.add(address);
    await page.waitForSelector("html[data-ready], body > header h1");
    expect.soft(await page.title(), address).toMatch(/ · Minos$/);

    const links = await page.evaluate<string[]>(linksOfPage);
    for (const link of links.filter((href) => href.startsWith("#"))) await followWithinPage(page, link);
    // The viewer draws some sections only when the reader has gone to them.
    const commands = (await page.evaluate<string[]>(textsOfPage)).flatMap((text) => commandsInText(text));

    for (const link of links.filter((href) => !href.startsWith("#"))) {
      const target = new URL(link, address);
      // A test reaches no other host. tools/pages.test.ts checks the links into the documentation.
      if (target.protocol !== "file:" || this.#seen.has(target.href)) continue;

      await page.goto(address);
      await Promise.all([page.waitForURL(target.href), click(page, link)]);
      commands.push(...(await this.#readOpen(page)));
    }
    return commands;
  }
}

/** A link may lie in a folded part, so the click does not wait for it to be visible. */
const click = (page: Page, href: string): Promise<void> =>
  page
    .locator(`a[href=${JSON.stringify(href)}]`)
    .first()
    .dispatchEvent("click");

async function followWithinPage(page: Page, href: string): Promise<void> {
  await click(page, href);
  const id = /^#([\w-]+)$/.exec(href)?.[1];
  if (id === undefined) return;

  const isInView = `(() => {
    const { top, bottom } = document.getElementById("${id}")?.getBoundingClientRect() ?? {};
    return top < innerHeight && bottom >= 0;
  })()`;
  const hasArrived = await page.waitForFunction(isInView).then(Boolean, () => false);
  expect.soft(hasArrived, `${page.url()}: ${href} is in view`).toBe(true);
}
