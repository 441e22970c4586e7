// Judges the history of each stored run once, as `minos check` would. None should be unknown.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { decide } from "../checker/index.js";
import { MalformedHistory } from "../history/index.js";
import { readHistory } from "../extensions/formats/read-history.js";
import { shown, sum, table } from "./checker-text.js";

interface Judged {
  readonly path: string;
  readonly operations: number;
  readonly verdict: "valid" | "invalid" | "unknown" | "unreadable";
  readonly reason: string | null;
  readonly ms: number;
}

/** Judges all runs in a folder and returns lines of Markdown. */
export function judgeStoredRuns(folder: string): readonly string[] {
  const paths = existsSync(folder) ? historiesIn(folder) : [];
  if (paths.length === 0) return [`There are no stored runs in \`${folder}\`: none was judged.`];
  const all = paths.map(judgeStored);
  const count = (verdict: Judged["verdict"]): number => all.filter((one) => one.verdict === verdict).length;
  const ms = all.map((one) => one.ms);
  const row = [
    String(all.length),
    sum(all.map(({ operations }) => operations)).toLocaleString("en"),
    `${count("valid")} / ${count("invalid")}`,
    String(count("unknown")),
    shown(sum(ms)),
    shown(Math.max(...ms)),
  ];
  const head = ["runs", "operations", "valid / invalid", "unknown", "time, sum", "slowest"];
  const uncertain = all.filter(({ verdict }) => verdict === "unknown" || verdict === "unreadable");
  return [
    "Each history is judged once with the default budget. Times exclude reading the file. Runs with a mutant may be invalid.",
    "",
    ...table(head, [row]),
    ...uncertain.map(({ path, verdict, reason }) => `- ${path}: ${verdict}, ${reason ?? "for no reason"}`),
  ];
}

/** Finds the history files. It skips symbolic links, which would count the latest runs twice. */
function historiesIn(folder: string): readonly string[] {
  const found: string[] = [];
  const entries = readdirSync(folder, { withFileTypes: true });
  for (const entry of entries.sort((one, other) => (one.name < other.name ? -1 : 1))) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) found.push(...historiesIn(path));
    else if (entry.isFile() && entry.name === "history.jsonl") found.push(path);
  }
  return found;
}

function judgeStored(path: string): Judged {
  const document = readHistory(readFileSync(path, "utf8"));
  if (document instanceof MalformedHistory)
    return { path, operations: 0, verdict: "unreadable", reason: document.message, ms: 0 };
  const { operations, model, initial } = document;
  const started = performance.now();
  const { valid, reason } = decide(operations, model, { initial });
  const ms = performance.now() - started;
  const verdict = valid === true ? "valid" : valid === false ? "invalid" : "unknown";
  return { path, operations: operations.length, verdict, reason, ms };
}
