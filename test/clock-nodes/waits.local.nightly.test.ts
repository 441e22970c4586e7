// Timed waits in eight runtimes on a wrong clock, and clocks that change during a wait.
// It needs gcc, Go, Rust, a JDK and Erlang: `docker/prepare.sh --systems` installs them.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { hasCapability, type ClockTrouble } from "../../cluster/index.js";
import { temporaryFolder } from "../testing/minos.js";
import { probe, withClock, withFastClock } from "./behind-clock.js";
import { tracer } from "./one-node.js";

const hourMs = 3_600_000;

/** Compiles a probe with a command that takes the output's path last. */
function built(...[compiler = "", ...args]: readonly string[]): string {
  const path = join(temporaryFolder(), "probe");
  execFileSync(compiler, [...args, path], { env: { ...process.env, CGO_ENABLED: "0" } });
  return path;
}

function builtWithGo(): string {
  const path = join(temporaryFolder(), "probe");
  execFileSync("go", ["build", "-o", path, probe("waits.go")], { env: { ...process.env, CGO_ENABLED: "0" } });
  return path;
}

const runtimes: Readonly<Record<string, readonly [waits: number, command: () => readonly string[]]>> = {
  C: [11, () => [built("gcc", probe("waits.c"), "-o")]],
  "static C": [11, () => [built("gcc", "-static", probe("waits.c"), "-o")]],
  "static Go": [3, () => [builtWithGo()]],
  Rust: [2, () => [built("rustc", "--edition=2024", probe("waits.rs"), "-o")]],
  Java: [5, () => ["java", "-cp", built("javac", probe("Waits.java"), "-d"), "Waits"]],
  Erlang: [2, () => ["escript", probe("waits.escript")]],
  Python: [2, () => ["/usr/bin/python3", probe("waits.py")]],
  "Node.js": [2, () => [process.execPath, probe("waits.mjs")]],
};

const troubles: readonly ClockTrouble[] = [
  { how: "jump", offsetMs: hourMs },
  { how: "jump", offsetMs: -hourMs },
  { how: "rate", rate: 0.5 },
  { how: "rate", rate: 2 },
];

/** The length of each wait of a probe, by the probe's own clock. */
const waitMs = 900;
/** A busy machine wakes a probe late. An untranslated wait is wrong by half of `waitMs` at least, which is more. */
const marginMs = 300;
const isAbout = (ms: number, wantedMs: number): boolean => Math.abs(ms - wantedMs) < marginMs;

test.for(Object.entries(runtimes))(
  "each wait of %s has its length, an hour off and at other rates",
  async ([, row]) => {
    const waits = row[0];
    const command = row[1]();
    const seeAll = troubles.map(async (trouble) => {
      const { start, interceptor } = await withClock(trouble);
      const { firstLine, ended } = start(command);
      const aheadHours = Math.round((Number(await firstLine) * 1000 - Date.now()) / hourMs) + 0;
      const { code, lines } = await ended;
      const wrong = lines.slice(1).flatMap(({ text, atMs }, at) => {
        const tookMs = atMs - (lines[at]?.atMs ?? 0);
        const rate = trouble.how === "rate" && !text.endsWith("by the time of day") ? trouble.rate : 1;
        return isAbout(tookMs, waitMs / rate) ? [] : [`${text}: ${Math.round(tookMs)} ms`];
      });
      return { trouble, code, aheadHours, waits: lines.length - 1, wrong, obstacle: interceptor.obstacleAtBoot(false) };
    });
    expect(await Promise.all(seeAll)).toEqual(
      troubles.map((trouble) => {
        const aheadHours = trouble.how === "jump" ? trouble.offsetMs / hourMs : 0;
        return { trouble, code: 0, aheadHours, waits, wrong: [], obstacle: null };
      }),
    );
  },
);

test.for(["C", "Python", "Node.js"])(
  "at speed 2, each wait of %s takes half its time, also by the time of day",
  async (runtime) => {
    const [waits, commandOf] = runtimes[runtime] ?? expect.unreachable();
    const command = commandOf();
    const { start } = await withFastClock(2);

    const { code, lines } = await start(command).ended;

    const wrong = lines.slice(1).filter(({ atMs }, index) => !isAbout(atMs - (lines[index]?.atMs ?? 0), waitMs / 2));
    expect({ code, waits: lines.length - 1, wrong }).toEqual({ code: 0, waits, wrong: [] });
  },
);

const changes = (name: string): readonly string[] => [built("gcc", probe("changes.c"), "-o"), name];
const numbersOf = async (ended: Promise<{ readonly lines: readonly { readonly text: string }[] }>) =>
  (await ended).lines.slice(1).map(({ text }) => Number(text));

describe("when the clock changes", () => {
  test.for(["sleep until", "timer until"])("a jump past its deadline ends a wait of ten minutes: %s", async (name) => {
    const { start, setClock } = await withClock(null);
    const { firstLine, ended } = start(changes(name));
    await firstLine;
    await elapse(100);
    await setClock({ how: "jump", offsetMs: hourMs });
    expect((await ended).code).toBe(0);
  });

  const names = ["sleep", "epoll", "alarm", "interval", "socket", "inherited"];
  test.for(names.flatMap((name) => [0.5, 4].map((rate) => [name, rate] as const)))(
    "a wait that has begun takes two seconds of the new clock: %s at the rate %d",
    async ([name, rate]) => {
      const { start, setClock } = await withClock(null, "clock-rate", "crash-points");
      const { firstLine, ended } = start(changes(name));
      await firstLine;
      await setClock({ how: "rate", rate });
      const [tookMs = 0] = await numbersOf(ended);
      expect(tookMs).toBeGreaterThan(1_900);
      expect(tookMs).toBeLessThan(2_500 + rate * marginMs);
    },
  );

  test.for(["sleep", "epoll"])("a pause does not end or lengthen a wait: %s", async (name) => {
    const { start } = await withClock({ how: "rate", rate: 0.8 });
    const { firstLine, ended, pid } = start(changes(name));
    await firstLine;
    await elapse(800);
    process.kill(-pid, "SIGSTOP");
    await elapse(800);
    process.kill(-pid, "SIGCONT");
    const [tookMs = 0] = await numbersOf(ended);
    expect(tookMs).toBeGreaterThanOrEqual(2_000);
    expect(tookMs).toBeLessThan(2_500);
  });

  test("a handler ends a sleep and learns what is left, and the next sleep has its whole length", async () => {
    const { start } = await withClock({ how: "rate", rate: 0.5 });
    const [tookMs = 0, leftMs = 0] = await numbersOf(start(changes("handler")).ended);
    expect([isAbout(tookMs, 2_000), isAbout(leftMs, 1_000)], `${tookMs} and ${leftMs} ms`).toEqual([true, true]);
  });

  test.for([
    ["no thread sees a monotonic clock go back", "never back", 0, 0],
    ["no expiration of a timer is forgotten", "unread", 70, Infinity],
    ["a wait that no handler interrupts does not fail", "undisturbed", 1, 1],
    ["a timer that many threads set still expires", "contended", 2_000, Infinity],
  ] as const)("%s", async ([, name, min, max]) => {
    const { start, setClock } = await withClock(null, "clock-rate");
    const { firstLine, ended } = start(changes(name));
    await firstLine;
    for (let turn = 0; turn < 30; turn += 1) await setClock({ how: "rate", rate: turn % 2 === 0 ? 0.1 : 1.5 });
    const [seen = -1] = await numbersOf(ended);
    expect(seen).toBeGreaterThanOrEqual(min);
    expect(seen).toBeLessThanOrEqual(max);
  });
});

describe("the reason is named", () => {
  async function obstacleOf(command: readonly string[], before?: readonly string[]) {
    const { start, interceptor } = await withClock({ how: "rate", rate: 2 });
    await start(command, before).ended;
    await expect.poll(() => interceptor.obstacleAtBoot(true)).not.toBeNull();
    return interceptor.obstacleAtBoot(true)?.why;
  }

  test("for a program whose memory is hidden", async () => {
    const withoutRight = hasCapability("SYS_PTRACE") ? ["setpriv", "--bounding-set=-sys_ptrace"] : [];
    expect(await obstacleOf(changes("hidden"), withoutRight)).toContain("hides the memory of probe");
  });

  test("for a program that starts a tracer, or is under one", async () => {
    expect(await obstacleOf(changes("tracer"))).toContain("probe starts a tracer");
    expect(await obstacleOf(["true"], [tracer])).toContain("has a tracer already");
  });

  test("for a program that cannot do without io_uring", async () => {
    expect(await obstacleOf(changes("ring"))).toContain("probe has ended without io_uring");
  });

  test("for a 32-bit program", async () => {
    const source = join(temporaryFolder(), "exit.s");
    writeFileSync(source, ".globl _start\n_start: mov $1, %eax\nmov $0, %ebx\nint $0x80\n");
    const program = built("gcc", "-m32", "-nostdlib", "-static", source, "-o");
    expect(await obstacleOf([program])).toContain("probe is a 32-bit program");
  });
});
