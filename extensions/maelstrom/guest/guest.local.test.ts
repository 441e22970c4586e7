// Runs each program in Node.js and as a guest, and compares the two. esbuild needs a thread.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { Session } from "node:inspector";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { cases } from "../../../test/testing/cases.js";
import { commandOf } from "../cluster/command.js";
import { alike, randomFileCalls } from "./testing/alike.js";
import { live, writeProgram, type Code } from "./testing/host.js";

const input = "oné\ntwo\n";

async function expectAlike(code: Code): Promise<string> {
  const file = writeProgram(code);
  const args = file.endsWith(".ts") ? commandOf(file).slice(1) : [file];
  const child = spawn(process.execPath, args, { cwd: mkdtempSync(`${file}-`), stdio: ["pipe", "pipe", "ignore"] });
  onTestFinished(() => void child.kill());
  child.stdin.on("error", () => undefined).write(input);
  const [output] = await Promise.all([text(child.stdout), once(child, "exit")]);
  // The second incarnation gets the realm of the first.
  for (const seed of [1, 2]) {
    const seen = await live(file, { seed, atMs: { 0: (guest) => guest.input(input) } });
    expect(seen.output, seen.errors).toBe(output);
    expect(seen.end, seen.errors).toEqual({ type: "exit", code: child.exitCode });
  }
  return output;
}

test.each(Object.entries(alike))("as in Node.js, %s", async (_, code) => {
  await expectAlike(code);
});

test.runIf(process.platform === "linux")("random calls of fs have the results and errors of Linux", async () => {
  expect(await expectAlike(randomFileCalls(cases(30_000)))).toContain("ENOTEMPTY");
});

test.each(["commonjs", "module"])("TypeScript follows its tsconfig.json in a package of the type %s", async (type) => {
  const output = await expectAlike({
    "main.ts": `import Base, { Role, Shape } from "@/base"; import { Role as Same } from "./lib/base.js"; import fs from "fs";
      interface Unused {}
      class Node extends Base { size: Shape; }
      console.log(new Node(3).size, Role[1], Role === Same, fs.existsSync("x"), new Error().stack?.match(/main.ts:\\d+/)?.[0]);`,
    "lib/base.ts": `export enum Role { follower, leader } export type Shape = number;
      export default class { constructor(public size: Shape) {} }`,
    "tsconfig.json": `{ "compilerOptions": { "target": "ES2020", "paths": { "@/*": ["./lib/*"] } } }`,
    "package.json": JSON.stringify({ type }),
  });
  expect(output).toBe("3 leader true false main.ts:4\n");
});

test.each(["main.cjs", "main.mjs"])("a breakpoint in %s stops at its line", async (name) => {
  const file = writeProgram({ [name]: "#!/usr/bin/env node\nlet step = 1;\nstep = 2;\nstep = 3;\n" });
  const session = new Session();
  const steps = [] as unknown[];
  session.connect();
  onTestFinished(() => session.disconnect());
  session.on("Debugger.paused", ({ params }) => {
    const question = { callFrameId: params.callFrames[0]?.callFrameId ?? "", expression: "step" };
    session.post("Debugger.evaluateOnCallFrame", question, (_, answer) => steps.push(answer));
  });
  session.post("Debugger.enable");
  session.post("Debugger.setBreakpointByUrl", { url: pathToFileURL(file).href, lineNumber: 3 });
  await live(file);
  expect(steps).toMatchObject([{ result: { value: 2 } }]);
});
