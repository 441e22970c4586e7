// Looks into a results folder as somebody would who has downloaded it from a job of CI.
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { payloadOf } from "../../reports/testing/payload-of.js";
import { artifactPatterns } from "../../run/index.js";
import { entriesBelow } from "../../common/index.js";

/** Whether the workflows upload a path. A pattern also matches all that is below a folder, and the last match decides. */
export function isUploaded(path: string): boolean {
  const decisive = artifactPatterns.findLast((pattern) => {
    const source = pattern.replace("!", "").replaceAll(/\*\*\/|\*/g, (stars) => (stars === "*" ? "[^/]*" : "(?:.*/)?"));
    return new RegExp(`^${source}(?:/|$)`).test(path);
  });
  return decisive?.startsWith("!") === false;
}

function textOf(path: string): string {
  const text = readFileSync(path, "utf8");
  if (!path.endsWith("report.html")) return text;

  const { payload, logs } = payloadOf(text);
  return text + JSON.stringify([payload, logs]);
}

/** Each secret in the uploaded files of a project, as "path: secret". All made-up secrets begin with "madeup". */
export function uploadedSecretsOf(folder: string, secret = /madeup[\w-]*/g): readonly string[] {
  const entries = entriesBelow(join(folder, "results"));
  const files = entries.filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => relative(folder, join(parentPath, name))).filter(isUploaded);
  return paths.flatMap((path) =>
    [...new Set(textOf(join(folder, path)).match(secret))].map((text) => `${path}: ${text}`),
  );
}
