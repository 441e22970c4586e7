// What the manifest, the lock file and the release workflow promise. package.e2e.test.ts tests the packed file.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import manifest from "../package.json" with { type: "json" };

type Marks = Readonly<Partial<Record<"dev" | "devOptional" | "hasInstallScript" | "deprecated" | "resolved", unknown>>>;
const lock = JSON.parse(readFileSync("package-lock.json", "utf8")) as { readonly packages: Record<string, Marks> };

const lockedWith = (isChosen: (marks: Marks) => unknown): readonly string[] =>
  Object.entries(lock.packages).flatMap(([path, marks]) => (isChosen(marks) ? path.replace("node_modules/", "") : []));

test("npm has nothing to warn a user about, but the install scripts that come with dockerode and esbuild", () => {
  const warned = lockedWith(
    (marks) => !marks.dev && !marks.devOptional && (marks.hasInstallScript ?? marks.deprecated),
  );
  expect(warned).toEqual(["cpu-features", "esbuild", "protobufjs", "ssh2"]);
  expect(manifest.scripts).not.toHaveProperty("prepare");
});

test("the lock file names no registry", () => {
  expect(lockedWith(({ resolved }) => resolved)).toEqual([]);
});

test("a release checks first, publishes both packages with provenance, and names no registry", () => {
  const workflow = readFileSync(".github/workflows/release.yml", "utf8");
  expect(parse(workflow)).toMatchObject({
    jobs: {
      check: { steps: expect.arrayContaining([{ run: "npm run check:package" }]) as unknown },
      binaries: { uses: "./.github/workflows/binaries.yml" },
      publish: { needs: ["binaries", "check", "image"], permissions: { "id-token": "write" } },
    },
  });
  expect(workflow).toContain("npm pack --ignore-scripts && npm run pack:checker");
  expect(workflow.match(/npm publish .*/g)).toEqual([
    "npm publish --provenance --access public ./minos-checker-*.tgz",
    "npm publish --provenance --access public ./minos-suite-*.tgz",
  ]);
  expect(workflow).not.toMatch(/\/\/|registry-url/);
});
