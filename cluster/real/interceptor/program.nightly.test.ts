// Proves that the committed binaries come from their sources. By day, only their build id is compared.
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { describeUnless } from "../../../docker/testing/require-docker.js";
import { findProgram } from "../programs.js";
import { interceptorArchitectures, interceptorProgram } from "./program.js";

const compilers = ["x86_64-conda-linux-gnu-gcc", "aarch64-conda-linux-gnu-gcc"];
const absent = compilers.find((name) => findProgram(name) === null);
const missing = absent === undefined ? null : `there is no ${absent}; run docker/prepare.sh --systems`;

describeUnless(missing, "the interceptor's binaries", () => {
  test("the compilers in docker/c-compilers.txt rebuild both, byte for byte", () => {
    const folder = mkdtempSync(join(tmpdir(), "minos-rebuild-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const binaries = interceptorArchitectures.map((architecture) => interceptorProgram(architecture));
    cpSync(dirname(interceptorProgram()), folder, { recursive: true, filter: (path) => !binaries.includes(path) });
    execFileSync("sh", [join(folder, "build.sh")]);
    const differing = binaries.filter((path) => !readFileSync(path).equals(readFileSync(join(folder, basename(path)))));
    expect(differing).toEqual([]);
  });
});
