// The matrix on a shop that takes webhooks (app/shop.py), with and without its flaws.
import { execFile } from "node:child_process";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { documentOf, minos, temporaryFolder } from "../testing/minos.js";
import "../../extensions/applications/extension.js";

async function firstDepthWith(flaws: string) {
  const environment = { IMAGE_PREFIX: "minos.local/stand-in/", FLAWS: flaws };
  const options = ["--nemesis", "first-depth", "--time-limit", "10m", "--results", temporaryFolder(), "--json"];
  const ended = await minos(["run", ...options], { cwd: resolve("test/webhooks"), environment });
  return { code: ended.code, text: JSON.stringify(documentOf(ended)) };
}

await describeWithCompose("a shop that takes webhooks", () => {
  beforeAll(() => promisify(execFile)("bash", ["examples/compose/build-images.sh"]), 900_000);

  test.each([
    [
      "no-dedup,acks-first",
      [/again after it has acknowledged that, the listed effect happens more/, /If api fails after `webhook of/],
    ],
    [
      "race,drops-early",
      [
        /twice at the same time, the listed effect happens more/,
        /before that call has its answer, the listed effect never/,
      ],
    ],
  ])("has a find for each of the flaws %s", { timeout: 900_000 }, async (flaws, stories) => {
    const { code, text } = await firstDepthWith(flaws);

    expect(code, text).toBe(1);
    for (const story of stories) expect(text).toMatch(story);
  });

  test("is valid without its flaws", { timeout: 900_000 }, async () => {
    const { code, text } = await firstDepthWith("none");

    expect(code, text).toBe(0);
  });
});
