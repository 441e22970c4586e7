// Minos names one release of Node.js: that of `engines` in package.json.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import manifest from "../package.json" with { type: "json" };

const textOf = (path: string): string => readFileSync(path, "utf8");

/** The releases that a file names for `actions/setup-node`, or as the tag of an image. */
const releasesIn = (path: string): readonly string[] =>
  textOf(path).match(/(?<=node-version: ["']?)[\d.]+|(?<=\bnode:)[\d.]+(?=-[a-z])/g) ?? [];

const needed = manifest.engines.node.replace(">=", "");

test("README names the release that package.json requires", () => {
  expect(textOf("README.md")).toContain(`Node.js ${needed} or later`);
});

test("the workflows, the templates and the image name that release too", () => {
  const folders = [".github", "campaign", "cli", "docker", "docs", "examples", "extensions"];
  const search = ["-rlIE", "--exclude-dir=node_modules", "--exclude=*.test.ts", "node-version:|node:[0-9]", ...folders];
  const files = execFileSync("grep", search, { encoding: "utf8" }).trim().split("\n");

  const differing = files.filter((path) => releasesIn(path).some((release) => release !== needed));

  expect(files.filter((path) => releasesIn(path).length > 0)).toEqual(
    expect.arrayContaining(["docker/minos/Dockerfile", "examples/workflows/pull-request.yml"]),
  );
  expect(differing).toEqual([]);
});
