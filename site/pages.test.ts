// The sidebar and the links of the site, without building it. test/site.browser.nightly.test.ts tests the built site.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { pagesIn } from "./moved.js";
import { sidebarOf, targetOf, type Target } from "./pages.js";

test("each heading of the index becomes a group, with the pages that its lists and tables link first", () => {
  const index = `# Documentation
## Tutorials
A sentence may name [any page](faults.md).
1. [Start here](start.md): a first hunt
## Reference
| page | content |
| [\`Faults\`](faults.md) | see [the tutorial](start.md) and [the schemas](schemas) |
## Glossary
| trial | see [trials](hunt.md#trials) |`;

  expect(sidebarOf(index)).toEqual([
    { text: "Tutorials", items: [{ text: "Start here", link: "/docs/start" }] },
    { text: "Reference", items: [{ text: "Faults", link: "/docs/faults" }] },
  ]);
});

test("the sidebar has every page of docs/", () => {
  const pages = pagesIn("docs").filter((name) => name !== "README.md");

  const items = sidebarOf(readFileSync("docs/README.md", "utf8")).flatMap((group) => group.items);

  expect(items.map(({ link }) => `${link}.md`).toSorted()).toEqual(pages.map((name) => `/docs/${name}`).toSorted());
});

test.each<[claim: string, page: string, href: string, target: Target]>([
  ["another page stays", "docs/ci.md", "hunt.md#trials", { kind: "page", href: "hunt.md#trials" }],
  ["README leads home", "docs/ci.md", "../README.md#install", { kind: "page", href: "../index.md#install" }],
  ["the index leads to its folder's page", "docs/ci.md", "README.md", { kind: "page", href: "index.md" }],
  ["another site stays", "README.md", "https://etcd.io/", { kind: "page", href: "https://etcd.io/" }],
  ["a report is a sample", "docs/start.md#sample-reports", "samples/payments.html", { kind: "sample" }],
  ["a schema leaves the site", "docs/ci.md", "schemas", { kind: "repository", path: "docs/schemas" }],
  [
    "another README leaves the site",
    "docs/ci.md",
    "../run/README.md#a",
    { kind: "repository", path: "run/README.md#a" },
  ],
])("a link to %s", (_claim, page, href, target) => {
  expect(targetOf(page, href)).toEqual(target);
});
