// The configuration of VitePress. `npm run site` builds the site into site/dist. Two variables say where it is published:
//
//   SITE_BASE        the path at which it is served, such as /minos/. Default: /
//   SITE_REPOSITORY  the address of the repository on GitHub. Without it, a link to an example or a source is plain text.
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { defineConfig, type MarkdownRenderer } from "vitepress";
import { movedPages, pagesIn } from "../moved.js";
import { anchorOf, sidebarOf, sitePathOf, targetOf } from "../pages.js";

const root = fileURLToPath(new URL("../..", import.meta.url));
const pagesFolder = join(root, "site/.cache/pages");

const base = process.env["SITE_BASE"] || "/";
const repository = process.env["SITE_REPOSITORY"];
if (!repository) console.warn("SITE_REPOSITORY is not set, so links to examples and sources become plain text.");

/** A page that forwards to a place, which is a link from docs/. */
function redirectTo(place: string): string {
  const target = targetOf("docs/README.md", place);
  // Without the address of the repository, a file outside of the site is out of reach, so the index stands in for it.
  const outside = repository && target.kind === "repository" ? `${repository}/blob/HEAD/${target.path}` : "./";
  const href = target.kind === "page" ? target.href.replace(".md", ".html") : outside;

  return `<!doctype html><meta http-equiv="refresh" content="0; url=${href}"><a href="${href}">This page has moved.</a>\n`;
}

/** VitePress compiles a page as a module that imports Vue, so the pages must lie below the packages of the site. */
function copyPages(): void {
  rmSync(pagesFolder, { recursive: true, force: true });
  mkdirSync(join(pagesFolder, "docs"), { recursive: true });

  const docs = pagesIn(join(root, "docs"));
  for (const page of ["README.md", ...docs.map((name) => `docs/${name}`)]) {
    // The search would lose the title of a heading that begins with an anchor, so the anchor moves before the heading.
    const text = readFileSync(join(root, page), "utf8").replaceAll(/^(#+ )(<a id="[^"]+"><\/a>)/gm, "$2\n\n$1");
    writeFileSync(join(pagesFolder, sitePathOf(page)), text);
  }

  cpSync(join(root, "docs/images"), join(pagesFolder, "docs/images"), { recursive: true });
  cpSync(join(root, "docs/samples"), join(pagesFolder, "public/docs/samples"), { recursive: true });
  for (const [name, place] of Object.entries(movedPages))
    writeFileSync(join(pagesFolder, "public/docs", name.replace(/\.md$/, ".html")), redirectTo(place));
}

function rewriteLinks(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push("rewrite-links", ({ tokens, env }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      if (token.type !== "link_open") continue;
      const href = token.attrGet("href") ?? "";
      const target = targetOf(env.relativePath ?? "", href);

      if (target.kind === "page") token.attrSet("href", target.href);
      // With a `target`, VitePress leaves the link to the browser, and does not look for a page of its own.
      else if (target.kind === "sample") token.attrSet("target", "_self");
      // GitHub redirects this address if the path is a folder.
      else if (repository) token.attrSet("href", `${repository}/blob/HEAD/${target.path}`);
      else token.attrs = [["title", `${target.path} in the repository`]];
    }
  });
}

/** Vue would evaluate what stands between double braces, as in a workflow of GitHub. Only fenced blocks are safe from that. */
function protectCode(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push("protect-code", ({ tokens }) => {
    for (const token of tokens) {
      if (token.type === "code_block") token.type = "fence";
      for (const child of token.children ?? []) if (child.type === "code_inline") child.attrSet("v-pre", "");
    }
  });
}

copyPages();

export default defineConfig({
  title: "Minos",
  description: "Minos tests whether a distributed system keeps its promises when nodes, networks and disks fail.",
  base,
  srcDir: pagesFolder,
  outDir: "dist",
  cacheDir: ".cache/vite",
  // The site has no icon. Without this line, browsers would ask the root of the host for one.
  head: [["link", { rel: "icon", href: "data:," }]],
  markdown: {
    anchor: { slugify: anchorOf },
    // GitHub shows braces as text, and does not read them as attributes.
    attrs: { disable: true },
    config: (markdown) => markdown.use(rewriteLinks).use(protectCode),
  },
  themeConfig: {
    nav: [
      { text: "Documentation", link: "/docs/" },
      { text: "Sample reports", link: "/docs/start#sample-reports" },
    ],
    sidebar: [...sidebarOf(readFileSync(join(root, "docs/README.md"), "utf8"))],
    socialLinks: repository ? [{ icon: "github", link: repository }] : [],
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        detailedView: true,
        miniSearch: {
          searchOptions: {
            combineWith: "AND",
            // The headings of the generated lists are single names, which would otherwise come before every guide.
            boostDocument: (id) => (/\/(?:api|causes|commands|fault-kinds)\.html/.test(id) ? 0.3 : 1),
          },
        },
      },
    },
  },
});
