// `minos clean` removes every dead run of this user. A test that cleans, or that leaves a dead run
// on purpose, needs its own registry, so that it sees and removes no runs but its own.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { privateFolder } from "../../index.js";
import { cleanLocal } from "../clean.js";

/** Gives this test and its processes their own TMPDIR, with an empty registry. Returns its path. */
export function useOwnRegistry(): string {
  // Ports belong to the machine, so their claims stay shared.
  const claims = join(privateFolder(), "ports");
  mkdirSync(claims, { recursive: true, mode: 0o700 });
  const folder = mkdtempSync(join(tmpdir(), "minos-registry-"));
  vi.stubEnv("TMPDIR", folder);
  symlinkSync(claims, join(privateFolder(), "ports"));
  onTestFinished(async () => {
    await cleanLocal();
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true });
  });
  return folder;
}
