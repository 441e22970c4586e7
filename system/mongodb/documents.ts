// Each key is a document, and each operation is one command. Keys and values are stored as JSON text.
import { ObjectId, type Collection } from "mongodb";
import { storedValue, type ClientInvocation, type JsonValue } from "../../cluster/index.js";
import type { MongoDbSettings } from "./index.js";

export const database = "minos";
export const collection = "documents";
export const readingFunctions = ["get", "set-get", "counter-get"];
export const functions = [...readingFunctions, "put", "cas", "set-add", "counter-add", "generate"];

export interface Stored {
  readonly _id: string;
  readonly value?: string;
  readonly elements?: string[];
  readonly count?: number;
  /**
   * Each write changes it. MongoDB skips an update that changes nothing, so a deposed primary could
   * answer one from old data, without asking a majority.
   */
  readonly stamp: ObjectId;
}

const parsed = (text = "null") => storedValue(text);

export async function perform(
  documents: Collection<Stored>,
  { function: name, key, input, timeoutMs }: ClientInvocation,
  readConcern: MongoDbSettings["reads"],
): Promise<JsonValue> {
  const own = { _id: JSON.stringify(key) };
  const stamp = new ObjectId();
  const read = () => documents.findOne(own, { readConcern, maxTimeMS: Math.ceil(timeoutMs) });
  switch (name) {
    case "get":
      return parsed((await read())?.value);
    case "put":
      await documents.updateOne(own, { $set: { stamp, value: JSON.stringify(input) } }, { upsert: true });
      return null;
    case "cas": {
      const swap = input as { readonly expected: JsonValue; readonly new: JsonValue };
      const expected = JSON.stringify(swap.expected);
      const wanted = JSON.stringify(swap.new);
      // The update compares, and not its filter. So a mismatch is a write too.
      const value = { $cond: [{ $eq: ["$value", expected] }, wanted, "$value"] };
      const old = (await documents.findOneAndUpdate(own, [{ $set: { stamp, value } }], { upsert: true }))?.value;
      return { status: old === undefined ? "not-found" : old === expected ? "ok" : "mismatch", observed: parsed(old) };
    }
    case "set-get":
      return (await read())?.elements?.map(storedValue) ?? [];
    case "set-add":
      await documents.updateOne(
        own,
        { $set: { stamp }, $addToSet: { elements: JSON.stringify(input) } },
        { upsert: true },
      );
      return null;
    case "counter-get":
      return (await read())?.count ?? 0;
    case "counter-add":
    case "generate": {
      const update = { $set: { stamp }, $inc: { count: name === "generate" ? 1 : Number(input) } };
      return (await documents.findOneAndUpdate(own, update, { upsert: true, returnDocument: "after" }))?.count ?? null;
    }
    default:
      throw new Error(`MongoDB's client has no function ${name}`);
  }
}
