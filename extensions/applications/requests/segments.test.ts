// Captured packets become requests, whatever TCP has done to them.
import { expect, test, vi } from "vitest";
import { SegmentReader } from "./segments.js";
import { link, recordingTrace, resp } from "./testing/recording-trace.js";

/** The output of capture.c for one segment from the address 10.0.0.`host`. One without a payload opens its connection. */
function captured(sequence: number, payload = "", host = 2): Buffer {
  const headers = Buffer.alloc(16 + 20 + 20);
  headers.writeBigInt64LE(process.hrtime.bigint());
  headers.writeUInt32LE(40 + payload.length, 8);
  headers.set([0x45], 16);
  headers.set([10, 0, 0, host], 16 + 12);
  headers.writeUInt32BE(sequence % 2 ** 32, 36 + 4);
  headers.set([0x50, payload === "" ? 0x02 : 0x10], 36 + 12);
  return Buffer.concat([headers, Buffer.from(payload)]);
}

function kindsIn(...segments: readonly Buffer[]): readonly string[] {
  const { trace, requests } = recordingTrace();
  const reader = new SegmentReader(trace, new Map([["10.0.0.2", link]]));
  for (const byte of Buffer.concat(segments)) reader.read(Buffer.of(byte));
  reader.close();
  return requests.map(({ kind }) => kind);
}

const get = resp("GET", "jobs");
const del = resp("DEL", "jobs");

test("a retransmitted request counts once, also where the sequence numbers wrap around", () => {
  const first = 2 ** 32 - 5;
  const segments = [
    captured(first - 1),
    captured(first, get),
    captured(first, get + del),
    captured(first + get.length, del),
  ];

  expect(kindsIn(...segments)).toEqual(["GET jobs", "DEL jobs"]);
});

test("after missing bytes, the connection is followed again from its next request", () => {
  expect(kindsIn(captured(0), captured(1, get.slice(0, 9)), captured(100, "rest"), captured(104, del))).toEqual([
    "DEL jobs",
  ]);
});

test("the packets of two captures are read in the order in which they were seen, whichever is delivered first", () => {
  const { trace, requests } = recordingTrace();
  const readerOfServer = () => new SegmentReader(trace, new Map([["10.0.0.2", link]]));
  const subscribeTo = (channel: string) => Buffer.concat([captured(0), captured(1, resp("SUBSCRIBE", channel))]);
  const earlier = subscribeTo("earlier");
  vi.advanceTimersByTime(5);
  const later = subscribeTo("later");

  readerOfServer().read(later);
  readerOfServer().read(earlier);
  trace.packets.flush();

  expect(requests.map(({ kind }) => kind)).toEqual(["SUBSCRIBE earlier", "SUBSCRIBE later"]);
});

test("the requests of a relay or of a client are left out", () => {
  expect(kindsIn(captured(0, "", 1), captured(1, get, 1))).toEqual([]);
});
