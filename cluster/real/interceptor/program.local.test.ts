// The interceptor's program around shell scripts, without a cluster.
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";
import { ExpectedExits } from "../../expected-exits.js";
import { nodeName, scratchFolder, whyNoInterceptors, type CallError, type InterceptorOrder } from "../../index.js";
import { elapse, until } from "../../testing/until.js";
import { NodeInterceptor } from "./node-interceptor.js";

const crash = { type: "exited", node: nodeName("n1"), code: 3, signal: null, expected: false, logTail: [] } as const;

async function behindInterceptor(script: string, order?: InterceptorOrder) {
  const folder = scratchFolder("interceptor");
  const data = join(folder, "data");
  mkdirSync(data);
  const points = { seen: new Set<string>(), reached: new Set<string>() };
  const notices: (string | undefined)[] = [];
  const exits = new ExpectedExits();
  const interceptor = new NodeInterceptor({
    node: nodeName("n1"),
    directory: join(folder, "interceptor"),
    report: ({ type, point }) => void points[type].add(point),
    abilities: ["crash-points"],
    exits,
    emit: (event) => notices.push(event.type === "notice" ? event.cause : expect.unreachable(JSON.stringify(event))),
  });
  onTestFinished(() => {
    interceptor.close();
    rmSync(folder, { recursive: true });
  });
  await interceptor.open();
  if (order !== undefined) await interceptor.arm(order);
  const [program = "", ...args] = interceptor.args(data);
  const ended = promisify(execFile)(program, [...args, "sh", "-c", script], { cwd: data });
  return { interceptor, exits, ended, notices, ...points, has: (name: string) => existsSync(join(data, name)) };
}

async function pointsOf(script: string): Promise<readonly string[]> {
  const { ended, seen } = await behindInterceptor(`${script}; echo last`);
  await ended;
  await until("the last line is seen", () => seen.delete("log last"));
  return [...seen].filter((point) => !point.startsWith("open "));
}

describe.skipIf(whyNoInterceptors() !== null)("the interceptor", () => {
  test("names each kind of change, and no call that leaves the data as they are", async () => {
    const changes = "mkdir d/; echo >d/x; : >d/x; fallocate -l 9 d/x; sync d/x .; mv d/x d/../y; rm y";
    const others = "mkdir -p .; rm -f missing; echo >../data2; echo >/dev/null";
    expect((await pointsOf(`${changes}; ${others}`)).join(", ")).toBe(
      "mkdir d, create d/x, write d/x, truncate d/x, allocate d/x, sync d/x, sync ., rename y, unlink y",
    );
  });

  test("replaces numbers and random words in paths", async () => {
    const names = {
      "0000000000000000-00000000000000af.wal": "#-#.wal",
      "log.a0000001f": "log.#",
      "S-R3F-abcdWxyz": "S-R#F-#",
      "db.tmp.123": "db.tmp.#",
      tmpqw_rt4ui: "tmp#",
      "state.jsono_1w2_vx": "state.#",
      "file.xQZr7k": "file.#",
      "currentEpoch.tmp": "currentEpoch.tmp",
      "rabbit@n2": "rabbit@n#",
    };
    const points = await pointsOf(`touch ${Object.keys(names).join(" ")}`);
    expect(points).toEqual(Object.values(names).map((name) => `create ${name}`));
  });

  test("names a log line by the first steady words of its message", async () => {
    const json = `echo '{"level":"info","msg":"8e9e05c5 became leader at term 2","from":"x"}' >&2`;
    const points = await pointsOf(`${json}; echo '7:M 27 Dec 2026 04:05:30.1 * Saved /data/dump to disk'`);
    expect(points).toEqual(["log became leader at term", "log Saved to disk"]);
  });

  test.each(["hold", "hang"] as const)("lets other files run ahead only for hold: %s", async (act) => {
    const script = "touch first & until [ -e ../go ]; do sleep 0.01; done; echo alive; touch second; wait";
    const { interceptor, ended, seen, reached, has } = await behindInterceptor(script, {
      point: "create first",
      skip: 0,
      act,
    });
    await until("the point is reached", () => reached.size > 0);
    mkdirSync(join(interceptor.folder, "../../go"));
    await until("the second call has begun", () => seen.has("create second"));
    await (act === "hold" ? until("the second file exists", () => has("second")) : elapse(50));
    expect([has("first"), has("second")]).toEqual([false, act === "hold"]);
    await interceptor.release();
    await ended;
    expect([has("first"), has("second")]).toEqual([true, true]);
  });

  test("fails only one call", async () => {
    const order = { point: "mkdir x#", skip: 1, act: "hang" } as const;
    const { interceptor, ended, reached, has } = await behindInterceptor("mkdir x1 x2 x3", order);
    await until("the point is reached", () => reached.size > 0);
    expect(await interceptor.fail("EIO")).toMatchObject([{ file: "x2", what: "call-failed" }]);
    await expect(ended).rejects.toMatchObject({ code: 1 });
    expect(["x1", "x2", "x3"].map(has)).toEqual([true, false, true]);
  });

  test.each([
    ["open d/x#", "d/x1", "cat d/x1"],
    ["read d/x#", "d/x1", "head d/x1"],
    ["list d", "d", "ls d"],
  ])("fails one call at %s, and names its file", async (point, file, command) => {
    const script = `mkdir d; echo x1 >d/x1; ${command} || echo failed; ${command}`;
    const { interceptor, ended, reached } = await behindInterceptor(script, { point, skip: 0, act: "hold" });
    await until("the point is reached", () => reached.size > 0);

    expect(await interceptor.fail("EIO")).toMatchObject([{ file, what: "call-failed" }]);
    expect((await ended).stdout).toBe("failed\nx1\n");
  });

  test("fails the retries of a call too, if it is told to", async () => {
    const script = "echo x >file; for try in 1 2 3 4; do head file || echo failed; done";
    const order = { point: "read file", skip: 0, act: "hold" } as const;
    const { interceptor, ended, reached } = await behindInterceptor(script, order);
    await until("the point is reached", () => reached.size > 0);

    await interceptor.fail("EIO", undefined, 2);

    expect((await ended).stdout).toBe("failed\nfailed\nfailed\nx\n");
  });

  test("stops no read and no listing in a life that began without an order for one", async () => {
    expect(await pointsOf("echo >x; head x >/dev/null; ls >/dev/null")).toEqual(["create x", "write x"]);
  });

  /** Fails the first call of a Perl program at a point of its file F. `say` prints what a call has returned. */
  async function failing(perl: string, point: string, error: CallError, disk?: Parameters<NodeInterceptor["fail"]>[1]) {
    const start = `use IO::Handle; sub say { print $_[0] ? 0 + $_[0] : "errno" . (0 + $!), " " } open F, "+>", "file";`;
    const order = { point, skip: 0, act: error.startsWith("short") ? "hang-write" : "hang" } as const;
    const { interceptor, ended, reached } = await behindInterceptor(`exec perl -e '${start} ${perl}'`, order);
    await until("the point is reached", () => reached.size > 0);
    const files = await interceptor.fail(error, disk);
    const said = (await ended).stdout.trim();
    return { files, said, content: readFileSync(join(interceptor.folder, "../../data/file"), "utf8") };
  }

  test.each([
    ["short", "3 2 2", "abcghij", { what: "short", offset: 3, bytes: 3 }],
    ["short-ENOSPC", "3 errno28 2", "abcij", { what: "short", offset: 3, bytes: 3 }],
    ["EIO", "errno5 2 2", "ghij", { what: "write-failed", offset: 0, bytes: 6 }],
  ] as const)("keeps the position in the file right after %s", async (error, said, content, bytes) => {
    const result = await failing(`say syswrite F, $_ for qw(abcdef gh ij)`, "write file", error);
    expect(result).toEqual({ said, content, files: [{ file: "file", ...bytes }] });
  });

  test("cuts a write in place only between two pages", async () => {
    const perl = `truncate F, 9000; say syswrite F, "x" x $_ for 4000, 200`;
    const { said, files } = await failing(perl, "write file", "short");
    expect([said, files]).toMatchObject(["4000 96", [{ offset: 4096, bytes: 104 }]]);
  });

  test("lifts the limit of a short write, although the thread that made it has ended", async () => {
    const [endThread, endProcess] = process.arch === "x64" ? [60, 231] : [93, 94];
    const thread = `use threads; async { syswrite F, "abcdef"; syscall ${endThread}, 0 }; select undef, undef, undef, 0.01 until -s F;`;
    const perl = `${thread} $| = 1; say syswrite F, "ghij"; syscall ${endProcess}, 0`;
    expect(await failing(perl, "write file", "short")).toMatchObject({ said: "4", content: "abcghij" });
  });

  test("reports a sync that has lost data once to each descriptor of its file", async () => {
    const perl = `open G, "+<", "file"; open H, ">", "other"; syswrite F, "x"; say $_->sync ? 1 : 0 for *F, *F, *H, *G, *G`;
    const { said, files } = await failing(perl, "sync file", "ENOSPC", {
      loseUnsynced: async () => ({ offset: 0, bytes: 1 }),
    });
    expect(said).toBe("errno28 1 1 errno28 1");
    expect(files).toEqual([{ file: "file", what: "sync-failed", offset: 0, bytes: 1 }]);
  });

  test("drops no page of a file that the program may change through its memory", async () => {
    const perl = `syswrite F, "x"; syscall ${process.arch === "x64" ? 9 : 222}, 0, 4096, 3, 1, fileno F, 0; say(F->sync)`;
    const { said, files } = await failing(perl, "sync file", "EIO", { loseUnsynced: () => expect.unreachable() });
    expect([said, files]).toMatchObject(["errno5", [{ what: "call-failed" }]]);
  });

  // Perl's handlers lack SA_RESTART. The interceptor receives nothing while it rests, so the signal meets a waiting
  // call.
  test.each([
    ["says something else", 'print STDERR "short write"'],
    ["ends without a word", ""],
  ])("takes the blame for an interrupted call, if the program %s", async (_, complaint) => {
    const perl = `$SIG{ALRM} = sub {}; open F, ">file"; select undef, undef, undef, 0.01 until -e "../go";
      alarm 1; syswrite F, "x" and exit; chmod 0, "file"; ${complaint}; exit 3`;
    const { interceptor, exits, ended, has } = await behindInterceptor(`exec perl -e '${perl}'`);
    const failed = expect(ended).rejects.toMatchObject({ code: 3 });
    await until("the file is open", () => has("file"));
    expect(exits.judge(crash)).toEqual([crash]);
    await interceptor.pausing(async () => {
      mkdirSync(join(interceptor.folder, "../../go"));
      await until(
        "the write has failed",
        () => (statSync(join(interceptor.folder, "../../data/file")).mode & 0o777) === 0,
      );
    });
    await failed;
    expect(exits.judge(crash)).toMatchObject([{ unknown: { cause: "call-interrupted" } }]);
  });

  test.each([
    ["POSIX::SA_RESTART", []],
    ["0", ["call-interrupted"]],
  ])("notes an interrupted call only if a handler lets it fail, with the flags %s", async (flags, causes) => {
    const perl = `use POSIX (); POSIX::sigaction(POSIX::SIGALRM, POSIX::SigAction->new(sub {}, POSIX::SigSet->new, ${flags}));
      open F, ">file"; syswrite F, $$; select undef, undef, undef, 0.01 until -e "../go"; syswrite F, " " for 1, 2; exit 3`;
    const { interceptor, exits, ended, notices, has } = await behindInterceptor(`exec perl -e '${perl}'`);
    const failed = expect(ended).rejects.toMatchObject({ code: 3 });
    const pidOf = () => Number(has("file") && readFileSync(join(interceptor.folder, "../../data/file"), "utf8"));
    const shows = (entry: string, text: RegExp) => text.test(readFileSync(`/proc/${pidOf()}/${entry}`, "utf8"));
    await until("the program runs", () => pidOf() > 0);
    await interceptor.pausing(async () => {
      mkdirSync(join(interceptor.folder, "../../go"));
      await until("the write waits", () => shows("syscall", /^(?:1|64) 0x3 /));
      process.kill(pidOf(), "SIGALRM");
      await until("the signal has arrived", () => shows("status", /ShdPnd:\s0+\n/));
    });
    await failed;
    expect(exits.judge(crash).flatMap((end) => ("unknown" in end ? [end.unknown?.cause] : []))).toEqual(causes);
    expect(notices).toEqual(causes);
  });

  test.each([
    ["no handler", "", []],
    ["a handler of SIGCONT", "$SIG{CONT} = sub {};", ["call-interrupted"]],
  ])("blames itself after a pause only if a handler can run: %s", async (_, handler, causes) => {
    const perl = `${handler} open F, ">file"; syswrite F, $$; select undef, undef, undef, 0.01 until -e "../go";
      syswrite F, " "; exit 3`;
    const { interceptor, exits, ended, has } = await behindInterceptor(`exec perl -e '${perl}'`);
    const failed = expect(ended).rejects.toMatchObject({ code: 3 });
    const pidOf = () => Number(has("file") && readFileSync(join(interceptor.folder, "../../data/file"), "utf8"));
    const shows = (entry: string, text: string) => readFileSync(`/proc/${pidOf()}/${entry}`, "utf8").includes(text);
    await until("the program runs", () => pidOf() > 0);
    await interceptor.pausing(async () => {
      mkdirSync(join(interceptor.folder, "../../go"));
      await until("the write waits", () => shows("syscall", process.arch === "x64" ? "1 0x3 " : "64 0x3 "));
      process.kill(pidOf(), "SIGSTOP");
      await until("the program is stopped", () => shows("status", "(stopped)"));
    });
    interceptor.beforeResume([pidOf()]);
    process.kill(pidOf(), "SIGCONT");
    await failed;
    expect(exits.judge(crash).flatMap((end) => ("unknown" in end ? [end.unknown?.cause] : []))).toEqual(causes);
  });

  test("ends by the signal of its program, and still serves a daemon", async () => {
    const { ended, has } = await behindInterceptor("(sleep 0.05; touch late) & kill -USR2 $$");
    await expect(ended).rejects.toMatchObject({ signal: "SIGUSR2" });
    expect(has("late")).toBe(true);
  });
});
