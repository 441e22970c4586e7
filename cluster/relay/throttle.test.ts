// Plays both ends of one connection against a throttle, with fake timers.
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { initialWindowBytes } from "./http2-window.js";
import { portionEveryMs, Throttle } from "./throttle.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A connection whose client reads 100 bytes in each portion, while `isSlow` is true. */
function connection() {
  const state = { isSlow: true, isPaused: false, toServer: [] as Buffer[], toClient: [] as Buffer[] };
  const limit = { bytesPerS: (100 * 1000) / portionEveryMs, onHeldBack: () => undefined };
  const throttle = new Throttle({
    server: {
      pause: () => Object.assign(state, { isPaused: true }),
      resume: () => Object.assign(state, { isPaused: false }),
    },
    writeToServer: (bytes) => void state.toServer.push(bytes),
    passToClient: (bytes) => void state.toClient.push(bytes),
    limit: () => (state.isSlow ? limit : null),
  });
  return { state, throttle };
}

function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const header = Buffer.alloc(9);
  header.writeUInt32BE(256 * payload.length + type);
  header.writeUInt8(flags, 4);
  header.writeUInt32BE(stream, 5);
  return Buffer.concat([header, payload]);
}

function grant(bytes: number, stream = 0): Buffer {
  const increment = Buffer.alloc(4);
  increment.writeUInt32BE(bytes);
  return frame(8, 0, stream, increment);
}

const preface = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const data = (bytes: number): Buffer => frame(0, 0, 1, Buffer.alloc(bytes));

test("a slow client gets its bytes in portions while the server is not read, and the rest when the limit ends", () => {
  const { state, throttle } = connection();
  const answer = Buffer.from(Array.from({ length: 1_000 }, (_, index) => index));
  throttle.onClientBytes(Buffer.from("GET k"));

  throttle.onServerBytes(answer);
  vi.advanceTimersByTime(2 * portionEveryMs);
  expect([Buffer.concat(state.toClient).length, state.isPaused]).toEqual([200, true]);

  state.isSlow = false;
  vi.advanceTimersByTime(portionEveryMs);
  expect([Buffer.concat(state.toClient), state.isPaused]).toEqual([answer, false]);
});

test("what a server has sent before it closed the connection still arrives", () => {
  const { state, throttle } = connection();
  throttle.onServerBytes(Buffer.alloc(1_000));

  throttle.end();

  expect([Buffer.concat(state.toClient).length, vi.getTimerCount()]).toEqual([1_000, 0]);
});

test("an HTTP/2 server gets a large window only in portions, and a whole one when the limit ends", () => {
  const { state, throttle } = connection();
  const request = Buffer.concat([grant(2 ** 30), grant(7, 1), data(5)]);
  throttle.onClientBytes(Buffer.concat([preface, request.subarray(0, 11)]));
  throttle.onClientBytes(request.subarray(11));
  expect(Buffer.concat(state.toServer.splice(0))).toEqual(Buffer.concat([preface, grant(7, 1), data(5)]));

  throttle.onServerBytes(data(initialWindowBytes));
  vi.advanceTimersByTime(5 * portionEveryMs);
  expect(state.toServer.splice(0)).toEqual([grant(100)]);

  state.isSlow = false;
  vi.advanceTimersByTime(portionEveryMs);
  expect(state.toServer).toEqual([grant(initialWindowBytes - 100)]);
});

test("an HTTP/2 server never gets more than its client has granted", () => {
  const { state, throttle } = connection();
  state.isSlow = false;
  throttle.onClientBytes(Buffer.concat([preface, grant(30)]));

  throttle.onServerBytes(data(initialWindowBytes));

  expect(state.toServer).toEqual([preface, grant(30)]);
});

test("no grant comes between the frames of one block of headers", () => {
  const { state, throttle } = connection();
  state.isSlow = false;
  const headers = frame(1, 0, 1, Buffer.alloc(3));
  const continuation = frame(9, 4, 1, Buffer.alloc(3));

  throttle.onClientBytes(Buffer.concat([preface, grant(30), headers]));
  throttle.onServerBytes(data(initialWindowBytes));
  throttle.onClientBytes(continuation);

  expect(Buffer.concat(state.toServer)).toEqual(Buffer.concat([preface, headers, continuation, grant(30)]));
});
