// The committed binaries carry the hash of their sources, so a change without a new build shows here.
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import "../extensions/list.js";

const programs = readFileSync("tools/build-programs.sh", "utf8").match(/(?<=^build ).*/gm) ?? [];
/** A program goes with its extension, if that is removed. */
const isKept = (program: string): boolean => existsSync(/^extensions\/[^/]+/.exec(program)?.[0] ?? ".");
const binaries = programs.filter(isKept).flatMap((program) => [`${program}-x64`, `${program}-arm64`]);

test.each(binaries)("%s was built from the present sources", (binary) => {
  const folder = dirname(binary);
  const sources = readdirSync(folder).filter((name) => /\.[ch]$/.test(name));

  const hash = createHash("sha256");
  for (const name of sources.toSorted()) hash.update(readFileSync(join(folder, name)));
  hash.update(readFileSync("cluster/real/interceptor/program/base.h"));

  expect(readFileSync(binary).includes(hash.digest())).toBe(true);
});
