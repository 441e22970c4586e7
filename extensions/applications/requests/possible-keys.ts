// Lists the numbers and UUIDs in the values of a frame, each with a label that is the same in every request of its kind:
//
//   {"task": "mail", "args": [17, 3]}     17 is the first after "args", and 3 is the second
//   DELETE FROM jobs WHERE id IN (5, 6)   5 and 6 have one label, because the items of a list mean the same

export interface PossibleKey {
  readonly label: string;
  readonly value: string;
}

const maxReadLength = 4_096;
const maxKeysOfFrame = 64;

const uuid = String.raw`[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}`;
/** This leaves out the digits of a time, a fraction or a hash, of a placeholder such as `$1`, and of a length in RESP. */
const number = String.raw`(?<![a-z\d.$*]|\d[:-])\d{1,19}(?![a-z\d]|[.:-]\d)`;
const keyOrWord = new RegExp(`(${uuid}|${number})|[a-z]{2,}`, "gi");

const onlyNumbers = /^[[{]?[\d, ]+[\]}]?$/;
const wordBeforeList = /^(?:in|any|array)$/i;

/** Whether a possible key is a UUID, and not a number. */
export const isUuid = (key: string): boolean => key.includes("-");

export function possibleKeysIn(values: readonly string[]): readonly PossibleKey[] {
  const keys: PossibleKey[] = [];

  for (const [index, value] of values.entries()) {
    const text = value.slice(0, maxReadLength);
    const isList = onlyNumbers.test(text);
    let lastWord = "";
    let position = 0;

    for (const [token, key] of text.matchAll(keyOrWord)) {
      if (key === undefined) {
        lastWord = token;
        position = 0;
        continue;
      }

      // A stored piece of a string would keep the whole text of its frame alive, so the key is copied.
      keys.push({ label: `${index} ${lastWord} ${position}`, value: Buffer.from(key).toString() });
      if (keys.length === maxKeysOfFrame) return keys;
      if (!isList && !wordBeforeList.test(lastWord)) position += 1;
    }
  }
  return keys;
}
