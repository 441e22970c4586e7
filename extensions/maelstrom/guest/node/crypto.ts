// The seeded versions of every source of random numbers that a program can use: `Math.random`, the module `crypto`, and
// the global `crypto`. All of them draw from the random numbers of the simulated process that is running.
import real from "node:crypto";
import { partlySimulated, refusingObject } from "../incarnation/not-simulated.js";
import { nextTick, running, type Callback } from "../incarnation/turn.js";

/** The mean time of an asynchronous call. */
const requestNs = 50_000;

/** Replaces `Math.random`. All 53 bits are random, because programs make unique ids from the result. */
export function mathRandom(): number {
  const { random } = running();
  const high27Bits = random.uint32() >>> 5;
  const low26Bits = random.uint32() >>> 6;
  return (high27Bits * 0x400_0000 + low26Bits) / 0x20_0000_0000_0000;
}

/** `offset` and `size` count elements of the target, and not bytes. */
function randomFillSync<T extends ArrayBufferView | ArrayBuffer>(target: T, offset = 0, size?: number): T {
  const { random } = running();
  const view: ArrayBufferView = ArrayBuffer.isView(target) ? target : new Uint8Array(target);
  const width = "BYTES_PER_ELEMENT" in view ? Number(view.BYTES_PER_ELEMENT) : 1;
  const allBytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
  const bytes = allBytes.subarray(offset * width, size === undefined ? undefined : (offset + size) * width);
  for (let index = 0; index < bytes.length; index += 1) bytes[index] = random.uint32();
  return target;
}

const randomBytes = (size: number): Buffer => randomFillSync(Buffer.alloc(size));

/** A UUID of version 4, as in RFC 9562. */
function randomUUID(): string {
  const bytes = randomBytes(16);
  // These bits hold the version and the variant.
  bytes[6] = 0x40 | (bytes.readUInt8(6) & 0x0f);
  bytes[8] = 0x80 | (bytes.readUInt8(8) & 0x3f);
  return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function randomInt(first: number, second?: number): number {
  const [low, high] = second === undefined ? [0, first] : [first, second];
  // The real function is called only so that it throws for bad bounds.
  real.randomInt(low, high);
  return low + Math.floor(mathRandom() * (high - low));
}

const runInThreadPool = (run: () => void): void => running().loop.request(requestNs, run);

/** Wraps `draw` so that it also takes a callback as its last argument, which `schedule` calls with the result. */
const withCallback =
  (draw: (...values: never[]) => unknown, schedule = runInThreadPool) =>
  (...values: unknown[]): unknown => {
    const callback = typeof values.at(-1) === "function" ? (values.pop() as Callback) : null;
    const result = draw(...(values as never[]));
    return callback === null ? result : schedule(() => callback(null, result));
  };

const getRandomValues = (view: ArrayBufferView) => randomFillSync(view);
export const webCrypto = { randomUUID, getRandomValues, subtle: refusingObject("crypto.subtle") };

/** The real functions that a guest may use, because they are synchronous and give the same result each time. */
const deterministicFunctions =
  /^(hash|(create)?(Hash|Hmac|Cipheriv|Decipheriv|SecretKey)|get(Hashes|Ciphers)|timingSafeEqual|(pbkdf2|scrypt|hkdf)Sync)$/;

export function cryptoModule(): object {
  const draws = {
    randomFillSync,
    randomFill: withCallback(randomFillSync),
    randomBytes: withCallback(randomBytes),
    pseudoRandomBytes: withCallback(randomBytes),
    randomInt: withCallback(randomInt, nextTick),
  };
  return partlySimulated("crypto", real, { ...webCrypto, ...draws, webcrypto: webCrypto }, deterministicFunctions);
}
