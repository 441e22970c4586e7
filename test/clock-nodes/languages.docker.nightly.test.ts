// A clock fault is confirmed and harms no correct node, or it is refused before the load.
// It needs a JDK, Go and gcc: `docker/prepare.sh --systems` installs them.
import { expect, test } from "vitest";
import { UsageError } from "../../cluster/index.js";
import { docker } from "../../docker/backend.js";
import { describeWithDocker } from "../../docker/testing/require-docker.js";
import { local } from "../../cluster/local/backend.js";
import { go, java, jumpClock, python, validAndConfirmed, wrapped } from "./clock-jump.js";

async function expectRefusal(running: Promise<unknown>, reason: RegExp): Promise<void> {
  await expect(running).rejects.toThrow(reason);
  await expect(running).rejects.toBeInstanceOf(UsageError);
}

for (const on of [local(), docker()])
  await describeWithDocker(`clocks on ${on.name}`, () => {
    test("a Java node that does not tell its time is valid, and the jump is confirmed", async () => {
      expect(await jumpClock(wrapped(java()), on)).toEqual(validAndConfirmed);
    });

    test("a Python node that tells its time is valid, and the jump is confirmed", async () => {
      expect(await jumpClock(python(), on, { tellsTime: true })).toEqual(validAndConfirmed);
    });

    test.for([
      ["static", false],
      ["cgo", false],
      ["cgo", true],
    ] as const)("a Go node is refused with the reason: %s, tells its time: %s", async ([how, tellsTime]) => {
      await expectRefusal(jumpClock(wrapped(go(how)), on, { tellsTime }), /go-node asks the kernel for the time/);
    });
  });

await describeWithDocker("wrappers", () => {
  test("one that drops the library is refused, though it reads the moved clock itself", async () => {
    const script = 'env -u LD_PRELOAD "$@" & while sleep 0.1; do date; done';
    await expectRefusal(jumpClock(wrapped(python(), script), local()), /python3 has not loaded libfaketime/);
  });

  test("a node that boots only without the library is refused, not accused", async () => {
    const node = wrapped(python(), '[ -z "$LD_PRELOAD" ] && exec "$@"');
    await expectRefusal(jumpClock(node, local()), /boot without libfaketime, but not with it/);
  });

  test("a node that never boots is not blamed on the library", async () => {
    await expect(jumpClock(wrapped(python(), "exit 1"), local())).rejects.toThrow(/^n1 ended while it booted/);
  });
});
