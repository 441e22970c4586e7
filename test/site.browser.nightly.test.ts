// Builds the site as its workflow does, serves it below a path as GitHub Pages does, and uses it in Chromium.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Page, Route } from "playwright-core";
import { beforeAll, expect, test } from "vitest";
import { describeInBrowser, spanOf, viewOf } from "../reports/testing/browser-suite.js";
import { pagesIn } from "../site/moved.js";
import { npmEnvironment } from "./testing/environment.js";

const base = "/minos/";
const home = `https://pages.example${base}`;
const repository = "https://github.example/owner/minos";

/** The addresses that the browser has asked for in vain. */
const missingAddresses: string[] = [];

/**
 * Answers a request of the browser from the built site. This needs no server, so a change of the machine's networks, as
 * Docker makes them, cannot abort a request.
 */
async function serve(route: Route): Promise<void> {
  const address = route.request().url();
  const path = join("site/dist", address.slice(home.length), address.endsWith("/") ? "index.html" : "");
  if (address.startsWith(home) && existsSync(path)) return await route.fulfill({ path });

  missingAddresses.push(address);
  await route.fulfill({ status: 404 });
}

interface Contents {
  readonly links: readonly string[];
  readonly ids: readonly string[];
  readonly brokenPictures: readonly string[];
}

const contentsOf = (page: Page): Promise<Contents> =>
  page.evaluate(`({
    links: [...document.querySelectorAll("a[href]")].map((link) => new URL(link.getAttribute("href"), location).href),
    ids: [...document.querySelectorAll("[id]")].map((element) => element.id),
    brokenPictures: [...document.images].filter((image) => image.naturalWidth === 0).map((image) => image.src),
  })`);

const withoutAnchor = (url: string): string => url.replace(/#.*/, "").replace(/index\.html$/, "");

describeInBrowser("the site", (suite) => {
  beforeAll(() => {
    const env = { ...npmEnvironment, NODE_ENV: undefined, SITE_BASE: base, SITE_REPOSITORY: repository };
    const { status, stdout, stderr } = spawnSync("npm", ["run", "site"], { env, encoding: "utf8" });
    expect(status, stdout + stderr).toBe(0);
  }, 900_000);

  /** Opens a page of the site, and waits until it has loaded its scripts. */
  async function open(address: string): Promise<Page> {
    const page = await suite.openAddress("about:blank");
    await page.route("**", serve);
    await page.goto(address, { waitUntil: "networkidle" });
    return page;
  }

  test(
    "links lead from the home page to every page, and no link, anchor or picture is broken",
    { timeout: 900_000 },
    async () => {
      const page = await open(home);
      const errors: string[] = [];
      page.on("pageerror", (error) => errors.push(`${page.url()}: ${error.message}`));

      // A loop over a set also visits what is added meanwhile.
      const addresses = new Set([home]);
      const contents = new Map<string, Contents>();
      for (const address of addresses) {
        await page.goto(address);
        const found = await contentsOf(page);
        contents.set(address, found);
        for (const link of found.links) if (link.startsWith(new URL(home).origin)) addresses.add(withoutAnchor(link));
      }

      const isBroken = (link: string): boolean => {
        const source = withoutAnchor(link).split(`${repository}/blob/HEAD/`)[1];
        if (source !== undefined) return !existsSync(source);

        // The anchor of a report is the state of its view, and no id.
        const anchor = decodeURIComponent(new URL(link).hash.slice(1));
        if (anchor === "" || !link.startsWith(home) || link.includes("/docs/samples/")) return false;
        return contents.get(withoutAnchor(link))?.ids.includes(anchor) !== true;
      };
      const links = [...new Set([...contents.values()].flatMap((found) => found.links))];
      const files = [...pagesIn("docs"), ...readdirSync("docs/samples").map((name) => `samples/${name}`)];
      const pages = files.map((name) => `${home}docs/${name.replace("README.md", "").replace(/\.md$/, ".html")}`);

      expect([...addresses].toSorted()).toEqual([home, ...pages].toSorted());
      expect(links).toContain(`${repository}/blob/HEAD/LICENSE`);
      expect(links.filter(isBroken)).toEqual([]);
      expect([...contents.values()].flatMap((found) => found.brokenPictures)).toEqual([]);
      expect(missingAddresses).toEqual([]);
      expect(errors).toEqual([]);
    },
  );

  test.each([
    ["exactly once", "applications"],
    ["fsync", "faults"],
  ])('the first result of a search for "%s" leads to docs/%s.md', async (words, name) => {
    const page = await open(home);

    await page.getByRole("button", { name: "Search" }).click();
    await page.locator("#localsearch-input").fill(words);
    await page.locator("#localsearch-list a").first().click();
    await page.waitForURL((url) => url.href !== home);

    expect(withoutAnchor(page.url())).toBe(`${home}docs/${name}.html`);
  });

  test("drawings and output keep their lines, and only commands wrap", async () => {
    const page = await open(`${home}docs/start.html`);
    const whiteSpaceOf = (language: string): Promise<string> =>
      page.evaluate(`getComputedStyle(document.querySelector(".language-${language} pre code")).whiteSpace`);

    expect([await whiteSpaceOf("text"), await whiteSpaceOf("sh")]).toEqual(["pre", "pre-wrap"]);
  });

  test("the address of a page that has moved leads to its new place", async () => {
    const page = await open(`${home}docs/campaigns.html`);

    await page.waitForURL(/\/docs\/hunt\.html#/);

    expect(await page.locator(new URL(page.url()).hash).count()).toBe(1);
  });

  /** Follows a link of docs/start.md with a click, which the site's router must leave to the browser. */
  async function openSample(name: string): Promise<Page> {
    const page = await open(`${home}docs/start.html`);
    await page.locator(`main a[href$="samples/${name}.html"]`).first().click();
    return page;
  }

  test.each([
    ["etcd-20418", "stale read"],
    ["payments", "duplicate effect"],
    ["write-skew", "write skew"],
  ])("the sample %s opens, explains a %s, and zooms its timeline", async (name, violation) => {
    const page = await openSample(name);
    await page.waitForSelector("html[data-ready]");
    const spanBefore = spanOf(await viewOf(page));

    await page.getByRole("button", { name: "Zoom in" }).first().click();

    expect(await page.locator("#why").innerText()).toMatch(new RegExp(violation, "i"));
    await expect.poll(async () => spanOf(await viewOf(page))).toBeLessThan(spanBefore);
  });

  test("the page of the hunt leads to the report of its find", async () => {
    const page = await openSample("payments-hunt");

    await page.getByRole("link", { name: "Open the report" }).first().click();
    await page.waitForSelector("html[data-ready]");

    expect(await page.title()).toContain("duplicate effect");
  });
});
