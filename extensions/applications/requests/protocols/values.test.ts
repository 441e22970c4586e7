// The values that decoders give to ../keys.ts, where no recording of a queue shows them.
import { BSON, ObjectId } from "mongodb";
import { expect, test } from "vitest";
import { Tags } from "./amqp-tags.js";
import { valuesOfSections } from "./mongodb-values.js";

test("a message of MongoDB has its numbers and object ids as text, and not the id of its session", () => {
  const id = new ObjectId();
  const command = {
    update: "jobs",
    updates: [{ q: { _id: id, order: 17 }, at: new Date(), tries: 2 }],
    lsid: { id: 5 },
  };

  const values = valuesOfSections(Buffer.concat([Buffer.of(0), BSON.serialize(command)]), 0);

  expect(values).toEqual([
    `documents: {"update": "jobs", "updates": [{"q": {"_id": ${id.toHexString()}, "order": 17}, "at": , "tries": 2}]}`,
  ]);
});

test("an acknowledgement of several messages of AMQP names those that are still open on its channel", () => {
  const tags = new Tags();
  const wordsOf = (value: string): readonly string[] => value.match(/\w{17,}/g) ?? [];
  const delivered = [1, 2, 3, 4].flatMap((tag) => wordsOf(tags.ofMessage(1, tag)));
  tags.ofMessage(2, 1);
  tags.ofAcknowledgement(1, 2, false);

  expect(wordsOf(tags.ofAcknowledgement(1, 3, true))).toEqual([delivered[0], delivered[2]]);
});
