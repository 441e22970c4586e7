// For pages of which a tool writes only some parts.
import { readFileSync } from "node:fs";

/** Replaces what stands between `<!-- NAME -->` and the next `<!-- end -->`. */
export function filled(path: string, parts: Readonly<Record<string, string>>): string {
  return Object.entries(parts).reduce(
    (page, [name, text]) => {
      const part = new RegExp(`<!-- ${name} -->\n[^]*?(?:<!-- end -->\n|$)`);
      if (!part.test(page)) throw new Error(`${path} lacks the line <!-- ${name} -->`);
      return page.replace(part, () => `<!-- ${name} -->\n\n${text}\n\n<!-- end -->\n`);
    },
    readFileSync(path, "utf8"),
  );
}
