// Two multiplexers talk over a wire in memory, which can split their frames or lose them.
import { once } from "node:events";
import { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { eventually } from "../../../test/testing/clock.js";
import { maxSilentHeartbeats, Multiplexer } from "./program/multiplexer.js";

const block = Buffer.alloc(100_000, "x");

async function settle(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await nextTurn();
}

async function passSeconds(count: number): Promise<void> {
  for (let second = 0; second < count; second++) {
    vi.advanceTimersByTime(1_000);
    await settle();
  }
}

function connect(chunkBytes = Infinity) {
  const wire = { isCut: false };
  const endTowards = (other: () => Duplex) =>
    new Duplex({
      read: () => undefined,
      writev(writes, done) {
        const bytes = Buffer.concat(wire.isCut ? [] : writes.map(({ chunk }) => chunk as Buffer));
        for (let at = 0; at < bytes.length; at += chunkBytes) other().push(bytes.subarray(at, at + chunkBytes));
        done();
      },
    });
  const left: Duplex = endTowards(() => right);
  const right: Duplex = endTowards(() => left);

  const accepted = new Map<string, Duplex>();
  const minos = new Multiplexer<string>(left);
  const agent = new Multiplexer<string>(right, (name, stream) => accepted.set(name, stream));
  async function open(name: string) {
    const near = minos.open(name);
    await eventually(() => accepted.has(name));
    return { near, far: accepted.get(name) as Duplex };
  }
  return { wire, minos, agent, open };
}

/** Writes so much that a peer which does not read asks for a pause. */
async function flood(stream: Duplex): Promise<void> {
  for (let count = 0; count < 10; count++) {
    stream.write(block);
    await settle();
  }
}

test.each([1, 7, Infinity])("streams keep their own bytes if frames arrive in chunks of %d bytes", async (bytes) => {
  const { open } = connect(bytes);
  const first = await open("first");
  const second = await open("second");

  first.near.write("one ");
  second.near.end("other");
  first.near.end("two");

  expect(await text(first.far)).toBe("one two");
  expect(await text(second.far)).toBe("other");
});

test("a stream that one side has ended still carries the answer", async () => {
  const { near, far } = await connect().open("query");

  near.end();
  await once(far.resume(), "end");
  far.end("answer");

  expect(await text(near)).toBe("answer");
});

test("a slow reader holds up only its own writer, and gets everything later", async () => {
  const { open } = connect();
  const slow = await open("slow");
  const quick = await open("quick");

  await flood(slow.near);
  slow.near.end();
  quick.near.end("through");

  expect(await text(quick.far)).toBe("through");
  expect(slow.far.readableLength).toBeLessThanOrEqual(2 * block.length);
  expect(await text(slow.far)).toHaveLength(10 * block.length);
});

test("a writer that is held up goes on when its peer closes, and still reads the peer's last words", async () => {
  const { near, far } = await connect().open("dial");
  await flood(near);

  far.write("goodbye");
  far.destroy();
  await settle();

  expect(near.writableLength).toBe(0);
  expect(await text(near)).toBe("goodbye");
});

test("heartbeats keep an idle connection open", async () => {
  const { far } = await connect().open("fault");

  await passSeconds(3 * maxSilentHeartbeats);

  expect(far.destroyed).toBe(false);
});

test("silence closes both ends with their streams, and no further stream opens", async () => {
  const { wire, minos, agent, open } = connect();
  const { near, far } = await open("fault");

  wire.isCut = true;
  await passSeconds(maxSilentHeartbeats);
  expect(far.destroyed).toBe(false);
  await passSeconds(1);

  expect(far.destroyed).toBe(true);
  expect(near.destroyed).toBe(true);
  expect(minos.open("late").destroyed).toBe(true);
  await Promise.all([minos.closed, agent.closed]);
});
