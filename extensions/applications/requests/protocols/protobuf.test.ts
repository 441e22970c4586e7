// Minos finds the values in messages whose schema it does not know.
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { possibleKeysIn } from "../possible-keys.js";
import { field, grpcMessage, varint } from "../testing/grpc-messages.js";
import { submittedId as id } from "../testing/recording-trace.js";
import { GrpcMessages, isReadingCall } from "./grpc.js";
import { valuesOfProtobuf } from "./protobuf.js";

test.each([
  ["a varint", field(1, id), [`f1=${id}`]],
  ["a signed varint", field(1, 2 * id), [`f1=${2 * id} ${id}`]],
  ["a text", field(2, `order-${id}`), [`f2=order-${id}`]],
  ["a nested message", field(1, field(3, field(2, id))), [`f1f3f2=${id}`]],
  ["a packed list", field(4, Buffer.concat([varint(id), varint(id + 1)])), [`f4=[${id},${id + 1}]`]],
  ["JSON in the place of a message", Buffer.from(`{"order": ${id}}`), [`{"order": ${id}}`]],
])("an id is found in %s", (_, message, values) => {
  expect(valuesOfProtobuf(message)).toEqual(values);
});

test("a key keeps its label when a field before it is left out", () => {
  const labelOf = (message: Buffer) => possibleKeysIn(valuesOfProtobuf(message)).at(-1)?.label;

  expect(labelOf(Buffer.concat([field(1, 5), field(2, 17)]))).toBe(labelOf(field(2, 18)));
  expect(labelOf(field(1, 17))).not.toBe(labelOf(field(2, 17)));
});

test("messages are read wherever their data is cut, also when they are compressed", () => {
  const data = Buffer.concat([
    grpcMessage(gzipSync(field(1, id)), true),
    grpcMessage(Buffer.alloc(0)),
    grpcMessage(field(2, 7)),
  ]);
  const messages = new GrpcMessages();

  for (const byte of data) messages.add(Buffer.from([byte]));

  expect({ count: messages.count, values: messages.takeValues() }).toEqual({ count: 3, values: [`f1=${id}`, "f2=7"] });
});

test("only a method that is named like a pure read counts as one", () => {
  const methods = ["GetOrder", "ListOrders", "BatchGetOrders", "GetOrCreateCart", "Listen", "Charge"];

  expect(methods.filter((method) => isReadingCall(`gRPC shop.Orders/${method}`))).toEqual(methods.slice(0, 3));
});
