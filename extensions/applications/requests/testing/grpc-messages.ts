// Builds messages of Protocol Buffers and of gRPC for tests.

export const varint = (number: number): Buffer =>
  number < 128
    ? Buffer.from([number])
    : Buffer.concat([Buffer.from([128 + (number % 128)]), varint(Math.floor(number / 128))]);

export function field(number: number, value: number | string | Buffer): Buffer {
  if (typeof value === "number") return Buffer.concat([varint(number * 8), varint(value)]);

  const bytes = Buffer.from(value);
  return Buffer.concat([varint(number * 8 + 2), varint(bytes.length), bytes]);
}

export function grpcMessage(bytes: Buffer, isCompressed = false): Buffer {
  const prefix = Buffer.from([Number(isCompressed), 0, 0, 0, 0]);
  prefix.writeUInt32BE(bytes.length, 1);
  return Buffer.concat([prefix, bytes]);
}
