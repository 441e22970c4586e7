#!/usr/bin/env node
// The first program of the container that launch.ts starts. It becomes the user, runs `minos`, and ends that command
// cleanly if the launcher dies. The container begins as root, because only here can the group of the socket be seen.
import { spawn, type ChildProcess } from "node:child_process";
import { chmodSync, chownSync, mkdirSync, statSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { defaultSocket, interruptLine, startPrefix, type Start } from "./contract.js";

const crashExitCode = 255;
/** As in a shell, the exit code of a killed command is this number plus that of its signal. */
const firstSignalCode = 128;

function becomeUser({ user, umask, ownFolder }: Start): void {
  chownSync(ownFolder, user.uid, user.gid);
  chmodSync(ownFolder, 0o700);

  process.setgroups?.([...user.groups, statSync(defaultSocket).gid]);
  process.setgid?.(user.gid);
  process.setuid?.(user.uid);
  process.umask(umask);
}

function startMinos(start: Start): ChildProcess {
  const { args, cwd, environment, ownFolder } = start;
  becomeUser(start);

  const folders = {
    TMPDIR: join(ownFolder, "tmp"),
    XDG_CACHE_HOME: join(ownFolder, "cache"),
    DOCKER_CONFIG: join(ownFolder, "docker"),
  };
  for (const folder of Object.values(folders)) mkdirSync(folder, { recursive: true, mode: 0o700 });

  const env = { ...process.env, ...environment, ...folders };
  return spawn("minos", args, { cwd, env, stdio: ["ignore", "inherit", "inherit"] }).once("exit", (code, signal) =>
    process.exit(signal === null ? code : firstSignalCode + constants.signals[signal]),
  );
}

// Node.js would exit with 1, which for Minos means a violation.
process.on("uncaughtException", (error) => {
  process.stderr.write(`minos: the command cannot start in the image: ${error.message}\n`);
  process.exit(crashExitCode);
});

let minos: ChildProcess | undefined;

function end(): void {
  if (minos === undefined) process.exit(crashExitCode);
  minos.kill("SIGTERM");
}

process.on("SIGTERM", end);
createInterface({ input: process.stdin })
  .on("line", (line) => {
    if (line.startsWith(startPrefix)) minos ??= startMinos(JSON.parse(line.slice(startPrefix.length)) as Start);
    if (line === interruptLine) minos?.kill("SIGINT");
  })
  .on("close", end);
