// Minos names two releases of Node.js. Each commit is tested on the oldest one that package.json allows. The night runs on
// the newest long-term release, and so does everything else that names a release: workflows, templates and the image.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import manifest from "../package.json" with { type: "json" };

const textOf = (path: string): string => readFileSync(path, "utf8");

/** The releases that a file names for `actions/setup-node`, or as the tag of an image. */
const releasesIn = (path: string): readonly string[] =>
  textOf(path).match(/(?<=node-version: ["']?)[\d.]+|(?<=\bnode:)[\d.]+(?=-[a-z])/g) ?? [];

const oldest = manifest.engines.node.replace(">=", "");
const commitWorkflow = ".github/workflows/ci.yml";

test("each commit is tested on the oldest release that package.json allows, and README names it", () => {
  expect(releasesIn(commitWorkflow)).toEqual([oldest]);
  expect(textOf("README.md")).toContain(`Node.js ${oldest} or later`);
});

test("the other workflows, the templates and the image name the release of the night", () => {
  const [longTerm] = releasesIn(".github/workflows/nightly.yml");
  const folders = [".github", "campaign", "cli", "docker", "docs", "examples", "extensions"];
  const search = ["-rlIE", "--exclude-dir=node_modules", "--exclude=*.test.ts", "node-version:|node:[0-9]", ...folders];
  const files = execFileSync("grep", search, { encoding: "utf8" }).trim().split("\n");

  const differing = files.filter((path) => releasesIn(path).some((release) => release !== longTerm));

  expect(files.filter((path) => releasesIn(path).length > 0)).toEqual(
    expect.arrayContaining(["docker/minos/Dockerfile", "examples/workflows/pull-request.yml"]),
  );
  expect(differing).toEqual([commitWorkflow]);
});
