// How the Markdown files of the repository become the pages of the site.
//
// The files are written for GitHub, and know nothing about the site. README is its home page, and each file in docs/ is a
// page at the same path. The site holds no other file of the repository, so a link to one leads to GitHub.
// Nothing here needs the generator, so the tests of the day can run without it.
import { posix } from "node:path";

/** The id of a heading, as GitHub makes it. The site uses the same ids, so that a link works in both places. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
    .trim()
    .replaceAll(/\s/g, "-");

/** The generator takes `index.md` as the page of a folder, where GitHub takes `README.md`. */
export const sitePathOf = (path: string): string => path.replace(/\bREADME\.md$/, "index.md");

export interface SidebarGroup {
  readonly text: string;
  readonly items: { readonly text: string; readonly link: string }[];
}

/**
 * Derives the sidebar from the text of docs/README.md, so that there is only one list of pages. Each heading begins a
 * group. A page belongs to the first group whose list or table links to it as a whole, that is, without an anchor.
 */
export function sidebarOf(index: string): readonly SidebarGroup[] {
  const groups: SidebarGroup[] = [];
  const listed = new Set<string>();

  for (const line of index.split("\n")) {
    const heading = /^##+ (.*)/.exec(line)?.[1];
    if (heading !== undefined) groups.push({ text: heading, items: [] });
    if (!/^(?:\||- |\d+\. )/.test(line)) continue;

    for (const [, title = "", page = ""] of line.matchAll(/\[([^\]]+)\]\(([\w-]+)\.md\)/g)) {
      if (listed.has(page)) continue;
      listed.add(page);
      groups.at(-1)?.items.push({ text: title.replaceAll("`", ""), link: `/docs/${page}` });
    }
  }

  return groups.filter(({ items }) => items.length > 0);
}

/** Where a link leads. */
export type Target =
  /** A page of this site, or of another one. */
  | { readonly kind: "page"; readonly href: string }
  /** A sample report. The site holds it as a plain file, which the generator knows nothing about. */
  | { readonly kind: "sample" }
  /** Any other file or folder. The path begins at the root of the repository, and may end with an anchor. */
  | { readonly kind: "repository"; readonly path: string };

/** Classifies a link of the page at this path of the repository. */
export function targetOf(page: string, href: string): Target {
  if (/^(?:[a-z]+:|#)/.test(href)) return { kind: "page", href };

  const [file = ""] = href.split("#");
  const anchor = href.slice(file.length);
  const path = posix.join(posix.dirname(page), file);

  if (/^(?:README|docs\/[\w-]+)\.md$/.test(path)) return { kind: "page", href: sitePathOf(file) + anchor };
  if (/^docs\/samples\/.+\.html$/.test(path)) return { kind: "sample" };
  return { kind: "repository", path: path + anchor };
}
