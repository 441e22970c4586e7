// Each key is a document, and each operation is one command. Keys and values are stored as JSON text.
import { ObjectId, type Collection } from "mongodb";
import { storedValue, type ClientInvocation, type JsonValue } from "../../cluster/index.js";
import type { MongoDbSettings } from "./index.js";

export const database = "minos";
export const collection = "documents";
export const readingFunctions = ["get", "set-get", "counter-get"];
export const functions = [...readingFunctions, "put", "cas", "set-add", "counter-add", "generate"];

/** The document of one key. A register uses `value`, a set `elements`, and a counter or a generator of ids `count`. */
export interface Stored {
  readonly _id: string;
  readonly value?: string;
  readonly elements?: string[];
  readonly count?: number;
  /**
   * A new value in each write. MongoDB skips an update that changes nothing, so without the stamp a deposed primary
   * could answer such an update from old data, without asking a majority.
   */
  readonly stamp: ObjectId;
}

const decode = (text = "null") => storedValue(text);

export async function perform(
  documents: Collection<Stored>,
  { function: name, key, input, timeoutMs }: ClientInvocation,
  readConcern: MongoDbSettings["reads"],
): Promise<JsonValue> {
  const byKey = { _id: JSON.stringify(key) };
  const stamp = new ObjectId();
  const read = () => documents.findOne(byKey, { readConcern, maxTimeMS: Math.ceil(timeoutMs) });

  switch (name) {
    case "get":
      return decode((await read())?.value);
    case "put":
      await documents.updateOne(byKey, { $set: { stamp, value: JSON.stringify(input) } }, { upsert: true });
      return null;
    case "cas": {
      const swap = input as { readonly expected: JsonValue; readonly new: JsonValue };
      const expected = JSON.stringify(swap.expected);
      const wanted = JSON.stringify(swap.new);
      // The comparison is in the update, and not in its filter. So even a refused cas writes the stamp, and its answer
      // is confirmed by a majority.
      const value = { $cond: [{ $eq: ["$value", expected] }, wanted, "$value"] };
      const old = (await documents.findOneAndUpdate(byKey, [{ $set: { stamp, value } }], { upsert: true }))?.value;
      if (old === undefined) return { status: "not-found", observed: null };
      return { status: old === expected ? "ok" : "mismatch", observed: decode(old) };
    }
    case "set-get":
      return (await read())?.elements?.map(storedValue) ?? [];
    case "set-add":
      await documents.updateOne(
        byKey,
        { $set: { stamp }, $addToSet: { elements: JSON.stringify(input) } },
        { upsert: true },
      );
      return null;
    case "counter-get":
      return (await read())?.count ?? 0;
    case "counter-add":
    case "generate": {
      const update = { $set: { stamp }, $inc: { count: name === "generate" ? 1 : Number(input) } };
      return (
        (await documents.findOneAndUpdate(byKey, update, { upsert: true, returnDocument: "after" }))?.count ?? null
      );
    }
    default:
      throw new Error(`MongoDB's client has no function ${name}`);
  }
}
