// Pauses one of two real programs.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { ExpectedExits } from "../expected-exits.js";
import type { NodeName } from "../names.js";
import { RealInterceptors } from "./interceptor/real-interceptors.js";
import { programsOf } from "./node-programs.js";

test.runIf(process.platform === "linux")("a process that has stopped with a program resumes with it", async () => {
  const node = "n1" as NodeName;
  const children = [spawn("cat"), spawn("sort")];
  onTestFinished(() => children.forEach((child) => child.kill("SIGKILL")));
  await Promise.all(children.map((child) => once(child, "spawn")));
  const interceptors = new RealInterceptors(new ExpectedExits(), () => undefined);
  const programs = programsOf(async () => children.flatMap(({ pid }) => pid ?? []), interceptors);
  const paused = async () => (await programs.observe(node)).flatMap(({ name, isPaused }) => (isPaused ? name : []));
  await programs.setPaused(node, "cat", true);
  await expect.poll(paused, { interval: 5, timeout: 10_000 }).toEqual(["cat"]);
  children[1]?.kill("SIGSTOP");
  await expect.poll(paused, { interval: 5, timeout: 10_000 }).toEqual(["cat", "sort"]);
  await programs.setPaused(node, "cat", false);
  expect(await paused()).toEqual([]);
});
