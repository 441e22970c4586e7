// The clock of one program, by day. waits.local.nightly.test.ts has more runtimes and more waits.
import { expect, test } from "vitest";
import { withClock } from "./behind-clock.js";

const dayS = 86_400;
const python = (code: string): readonly string[] => ["/usr/bin/python3", "-uc", `import ctypes, time\n${code}`];
/** Sleeps until the time of day that a Python expression gives in seconds. */
const sleepUntil = (deadline: string): string =>
  `ctypes.CDLL(None).clock_nanosleep(0, 1, (ctypes.c_long * 2)(int(${deadline}), 0), None)`;

test("a program behind a shell reads the moved time, and a jump past its deadline ends its wait", async () => {
  const { start, setClock, interceptor } = await withClock({ how: "jump", offsetMs: -dayS * 1000 });
  // The jump follows the first line, so the deadline must rest on a time that was read before that line.
  const code = `began = time.time(); print(began); ${sleepUntil("began + 600")}; print(time.time())`;
  const { firstLine, ended } = start(["sh", "-c", '"$@"; exit', "sh", ...python(code)]);
  await firstLine;
  expect(await interceptor.clock?.observe()).toMatchObject({ wallAheadMs: -dayS * 1000, isOwn: true });
  await setClock({ how: "jump", offsetMs: dayS * 1000 });
  const days = (await ended).lines.map(({ text }) => Math.round((Number(text) - Date.now() / 1000) / dayS));
  expect(days).toEqual([-1, 1]);
});

test("a slow clock stretches a sleep, and does not go back when the program starts again", async () => {
  const { start, setClock } = await withClock({ how: "rate", rate: 0.5 });
  const command = python("began = time.monotonic(); time.sleep(0.15); print(began); print(time.monotonic())");
  const times = async () => (await start(command).ended).lines.map(({ text }) => Number(text));
  const [began = 0, ended = 0] = await times();
  expect(ended - began).toBeGreaterThanOrEqual(0.15);
  await setClock({ how: "rate", rate: 10 });
  const [again = 0, ahead = 0] = await times();
  await setClock(null);
  const [last = 0] = await times();
  expect([ended, again, ahead, last]).toEqual([ended, again, ahead, last].toSorted((one, other) => one - other));
});

test("a program that starts a tracer after the boot ends the run, and its end is no crash", async () => {
  const { start, interceptor, errors } = await withClock(null);
  interceptor.hasBooted = true;
  await start(python("ctypes.CDLL(None).ptrace(0, 0, 0, 0)")).ended;
  await expect.poll(() => errors).toEqual([expect.stringContaining("on n1, python3 starts a tracer")]);
});
