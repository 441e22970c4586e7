// Tests that `minos serve` serves runs at the printed loopback address.
import { expect, test } from "vitest";
import { minos, startMinos, temporaryFolder } from "./testing/minos.js";

test("the runs in a results folder are served at the address that it prints, and Ctrl-C ends it", async () => {
  const cwd = temporaryFolder();
  const run = ["run", "--on", "simulation", "--time-limit", "5s", "--nodes", "3", "--rate", "60", "--seed"];
  for (const args of [
    [...run, "1"],
    [...run, "2", "--mutant", "M14"],
  ])
    await minos(args, { cwd });
  const { child, ended } = startMinos(["serve", "--port", "0", "--json"], { cwd });
  const line = await new Promise<string>((resolve) => child.stdout?.once("data", (text: string) => resolve(text)));
  const { url } = JSON.parse(line) as { readonly url: string };
  expect(url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/);
  const list = await (await fetch(url)).text();
  expect(list).toMatch(/bug=M14 · seed 2.*aria-label="valid: /s);
  const [, newest = ""] = /href="\/runs\/([^"]+)"/.exec(list) ?? [];
  const report = await fetch(`${url}files/${newest}/report.html`);
  expect(await report.text()).toContain("<!doctype html>");
  child.kill("SIGINT");
  expect((await ended).code).toBe(0);
});
