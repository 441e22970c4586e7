// Reads the parameters and the rows in the frames of PostgreSQL as text, so that Minos can follow the keys among them.
//
// The types of binary values were agreed on earlier, perhaps before Minos watched the connection. So they are guessed from
// the bytes: a value that is not printable, and has the length of an integer or a UUID, is taken for one.
import { unpacked } from "../unpack.js";
import { textAt } from "./protocol.js";

const maxValuesOfList = 1_024;
const maxValueBytes = 4_096;
const uuidBytes = 16;
/** A binary array begins with its number of dimensions, a flag, the type of its items, its length and its first index. */
const arrayHeaderBytes = 20;

/** Reads the frames of one caller. */
export class CallerValues {
  readonly #statements = new Map<string, string>();

  /** The values of a frame: the text of its statement, with the parameters of a Bind in their places. */
  of(type: string, body: Buffer): readonly string[] {
    const first = textAt(body, 0);
    if (type === "Q") return [first];
    if (type === "P") this.#statements.set(first, textAt(body, first.length + 1));
    if (type === "C" && first.startsWith("S")) this.#statements.delete(first.slice(1));
    if (type !== "B") return [];

    // Bind has the names of its portal and its statement, and a code for the format of each parameter.
    const name = textAt(body, first.length + 1);
    const formatsStart = first.length + name.length + 2;
    const valuesStart = formatsStart + 2 + 2 * body.readUInt16BE(formatsStart);
    const parameters = listAt(body, valuesStart + 2, body.readUInt16BE(valuesStart));

    const statement = this.#statements.get(name);
    if (statement === undefined) return parameters;
    return [statement.replaceAll(/\$(\d+)/g, (_, number: string) => unpacked(parameters[Number(number) - 1] ?? ""))];
  }
}

/** The values of a server's frame: the columns of a DataRow, or the payload of a NotificationResponse. */
export function valuesOfServer(type: string, body: Buffer): readonly string[] {
  if (type === "A") return [body.toString("latin1", 4)];
  return type === "D" ? listAt(body, 2, body.readUInt16BE(0)) : [];
}

/** Reads values that each begin with their length, which is negative for NULL. */
function listAt(bytes: Buffer, start: number, count: number): readonly string[] {
  const values: string[] = [];
  let position = start;
  while (values.length < Math.min(count, maxValuesOfList) && position + 4 <= bytes.length) {
    const length = Math.max(0, bytes.readInt32BE(position));
    values.push(textOf(bytes.subarray(position + 4, position + 4 + Math.min(length, maxValueBytes))));
    position += 4 + length;
  }
  return values;
}

function textOf(value: Buffer): string {
  const text = value.toString("latin1");
  // A binary `jsonb` is its text behind the number of its version.
  const isJson = value[0] === 1 && /^[[{]/.test(text.slice(1)) && value.length > 2;
  const isBinary = !isJson && /[^ -~]/.test(text);
  if (isBinary && (value.length === 2 || value.length === 4)) return String(value.readUIntBE(0, value.length));
  if (isBinary && value.length === 8) return value.readUInt16BE(0) === 0 ? String(value.readUIntBE(2, 6)) : "";
  if (isBinary && value.length === uuidBytes)
    return value.toString("hex").replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

  const isArray = value.length > arrayHeaderBytes && value.readUInt32BE(0) === 1;
  if (isArray) return `{${listAt(value, arrayHeaderBytes, value.readUInt32BE(12)).join()}}`;
  return isJson ? text.slice(1) : text;
}
