// docs/causes.md, whose list is made from the table of causes so that it cannot go stale.
import { allCauses } from "../checker/index.js";
import { filled } from "./filled.js";
import { capitalized, wrapped } from "./prose.js";

/** Matches what is already marked as code, a reference to a page, a command of Minos, or an option with its value. */
const markable =
  /`[^`]+`|docs\/[\w-]+\.md(?:#[\w-]+)?|\bminos [a-z-]+(?: --[a-z-]+)?(?: [A-Z]+)?|--[a-z-]+(?: (?:\d\w*|max|\w+,\w+))?|\bdf -[hi]|\bdmesg|\bdocker (?:events|system df)/g;

function marked(text: string): string {
  if (text.startsWith("`")) return text;
  if (!text.startsWith("docs/")) return `\`${text}\``;

  const target = text.slice("docs/".length);
  return `[${target.replace(/#.*/, "")}](${target})`;
}

/** Advice is written for a terminal, as plain clauses between semicolons. On the page, each clause is a sentence. */
function adviceAsMarkdown(advice: string): string {
  const clauses = advice.replaceAll(markable, marked).split("; ");
  return clauses.map((clause) => `${capitalized(clause)}.`).join(" ");
}

export function causesDocument(): string {
  const sections = [...allCauses()].map(([cause, { owner, meaning, advice }]) =>
    [
      `### ${cause}`,
      wrapped(`${meaning} Owner: \`${owner}\`.`),
      wrapped(`**What to do:** ${adviceAsMarkdown(advice)}`),
    ].join("\n\n"),
  );
  return filled("docs/causes.md", { causes: sections.join("\n\n") });
}
