// Two real users share one temporary folder. Only root can start processes as other users.
import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, chownSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { startTimeOf } from "../cluster/index.js";
import { readOwnerFile } from "../cluster/local/registry.js";
import { minos, runDirectoryOf, startMinos, temporaryFolder, type StartOptions } from "./testing/minos.js";

const isRoot = process.getuid?.() === 0;
if (!isRoot) console.warn("skipped: two users on one machine: only root can act as other users");

/** Installs Minos for everybody, because the working copy may be in a private home. */
function install(folder: string): void {
  const lock = JSON.parse(readFileSync("package-lock.json", "utf8")) as { packages: Record<string, { dev?: true }> };
  const packages = Object.entries(lock.packages).flatMap(([path, { dev }]) => (dev === true ? [] : [path]));
  const own = ["package.json", "dist", "system/store", "cluster/scripts", "run/scripts"];
  for (const path of [...own, ...packages].filter((one) => existsSync(one)))
    cpSync(path, join(folder, path), { recursive: true, dereference: true });
  execFileSync("chmod", ["-R", "a+rX", folder]);
}

type User = Required<Omit<StartOptions, "wrapper">>;

function userOn(machine: string, uid: number): User {
  const cwd = join(machine, `home-${uid}`);
  mkdirSync(cwd, { mode: 0o700 });
  chownSync(cwd, uid, uid);
  const environment = { HOME: cwd, TMPDIR: join(machine, "tmp"), DOCKER_HOST: "unix:///nowhere/docker.sock" };
  const user = { cwd, uid, environment, program: join(machine, "dist/cli/main.js") };
  onTestFinished(() => void can(user, process.execPath, user.program, "clean"));
  return user;
}

function can({ uid, cwd, environment }: User, command: string, ...args: string[]): boolean {
  const { error, status } = spawnSync(command, args, { uid, gid: uid, cwd, env: { ...process.env, ...environment } });
  if (error !== undefined) throw error;
  return status === 0;
}

/** Starts a long run of a harmless mutant, and waits for its node. */
async function runOf(user: User) {
  const args = "run --mutant C1 --nodes 3 --nemesis none --keys 1 --rate 1 --time-limit 10m";
  const started = startMinos(args.split(" "), user);
  const ownerFile = join(await runDirectoryOf(started), "owner.json");
  const node = () => readOwnerFile(ownerFile)?.children.find(({ what }) => what === "n3");
  const { pid } = await vi.waitUntil(node, { timeout: 60_000 });
  const query = [user.environment["TMPDIR"] ?? "", "-user", String(user.uid), "-type", "f"];
  const files = () => execFileSync("find", query, { encoding: "utf8" }).split("\n").filter(Boolean);
  return { ...started, user, nodePid: pid, files };
}

function rightsOver({ files, nodePid, child }: Awaited<ReturnType<typeof runOf>>, user: User) {
  const build = files().find((file) => file.endsWith("/core.js")) ?? "";
  return {
    read: files().some((file) => can(user, "head", "-c1", file)),
    change: files().some((file) => can(user, "touch", file) || can(user, "touch", dirname(file))),
    run: can(user, process.execPath, build),
    signal: [nodePid, child.pid].some((pid) => can(user, "sh", "-c", `kill -0 ${String(pid)}`)),
  };
}

test.runIf(isRoot)(
  "no user can block, read, change, run, end or clean what belongs to another",
  async () => {
    const machine = temporaryFolder();
    install(machine);
    const shared = join(machine, "tmp");
    mkdirSync(shared);
    chmodSync(shared, 0o1777);
    const ann = userOn(machine, 61_001);
    const bob = userOn(machine, 61_002);
    const taken = [`minos-${ann.uid}`, `minos-${ann.uid}-000000`].map((name) => join(shared, name));
    expect(can(bob, "mkdir", "-m", "777", ...taken)).toBe(true);

    const ofAnn = await runOf(ann);
    const ofBob = await runOf(bob);
    for (const [run, other] of [
      [ofAnn, bob],
      [ofBob, ann],
    ] as const) {
      expect(rightsOver(run, run.user)).toEqual({ read: true, change: true, run: true, signal: true });
      expect(rightsOver(run, other)).toEqual({ read: false, change: false, run: false, signal: false });
    }
    expect(taken.flatMap((folder) => readdirSync(folder))).toEqual([]);

    // A paused node cannot notice that its run is over.
    process.kill(ofAnn.nodePid, "SIGSTOP");
    ofAnn.child.kill("SIGKILL");
    await ofAnn.ended;
    const left = ofAnn.files();
    const inUse = ofBob.files();
    expect((await minos(["clean"], bob)).out).toContain("nothing to remove");
    expect(ofAnn.files()).toEqual(left);
    expect(startTimeOf(ofAnn.nodePid)).not.toBeNull();

    expect(await minos(["clean"], ann)).toMatchObject({ code: 0 });
    expect([ofAnn.files(), startTimeOf(ofAnn.nodePid)]).toEqual([[], null]);
    expect([ofBob.files(), ofBob.child.exitCode]).toEqual([inUse, null]);
    expect(startTimeOf(ofBob.nodePid)).not.toBeNull();
  },
  300_000,
);
