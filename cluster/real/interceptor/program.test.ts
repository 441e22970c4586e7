import { createHash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { SystemFailed } from "../../cluster.js";
import {
  blameInterceptor,
  interceptorArchitectures,
  interceptorProgram,
  whyNoClocks,
  whyNoInterceptors,
} from "./program.js";

test.each(interceptorArchitectures)(
  "build.sh has built the interceptor for %s from the present sources",
  (architecture) => {
    const folder = dirname(interceptorProgram());
    const sources = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((name) => name.includes("."));
    const hash = createHash("sha256");
    for (const name of sources.toSorted()) hash.update(readFileSync(join(folder, name)));
    expect(readFileSync(interceptorProgram(architecture)).includes(hash.digest())).toBe(true);
  },
);

test("a machine that cannot hold calls is refused with its reason", () => {
  expect(whyNoInterceptors("darwin", "arm64", "24.1.0")).toContain("only Linux");
  expect(whyNoInterceptors("linux", "riscv64", "6.1.0")).toContain("riscv64");
  expect(whyNoInterceptors("linux", "x64", "5.15.0-91-generic")).toContain("5.19");
  expect(whyNoInterceptors("linux", "arm64", "6.1.0")).toBeNull();
});

test("clocks are refused on a processor on which they have not run", () => {
  expect(whyNoClocks("linux", "arm64", "6.1.0")).toContain("only on Linux on x86-64");
  expect(whyNoClocks("darwin", "x64", "24.1.0")).toContain("--on simulation");
  expect(whyNoClocks("linux", "x64", "6.1.0")).toBeNull();
});

test("the system is blamed for a failed boot only if its interceptor has not complained", () => {
  const after = (line: string) => blameInterceptor(new SystemFailed("n1 ended", null, [line]));
  expect(after("minos-interceptor: cannot reach Minos: errno 13")).not.toBeInstanceOf(SystemFailed);
  expect(after("no such option")).toBeInstanceOf(SystemFailed);
});
