// Lists the numbers and the generated words in the values of a frame, each with a label that is the same in every request of its kind:
//
//   {"task": "mail", "args": [17, 3]}     17 is the first after "args", and 3 is the second
//   DELETE FROM jobs WHERE id IN (5, 6)   5 and 6 have one label, because the items of a list mean the same
//
// A programmer often says what a number stands for. `"order_id": 17`, `/orders/17` and `UPDATE orders … WHERE id = 17` all
// have the noun "order", which lets keys.ts follow a key into a request that it sees for the first time.

export interface PossibleKey {
  readonly label: string;
  readonly value: string;
  /** Whether the value is too long to be equal to another by chance, as a UUID is. */
  readonly isUnique: boolean;
  readonly noun?: string | undefined;
}

/** What an SQL statement says about its values. */
export interface Table {
  readonly name: string;
  /** Whether the first of the values is the key of a row of that table. */
  readonly isKeyFirst: boolean;
}

const maxKeysOfFrame = 512;
const maxKeyLength = 200;

const uuid = String.raw`[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}`;
const streamEntry = String.raw`\d{13}-\d+`;
const time = String.raw`\d{4}-\d\d-\d\d(?:T\d\d:\d\d)?|(?:\d\d)?:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?`;
/** A placeholder or a length in RESP is no key, and neither is a bound, as in `id > 17`. */
const otherNumber = String.raw`(?<=[$*]|(?<![=-])[<>]=? ?'?)\d+\b(?!-)`;
const piece = new RegExp(
  String.raw`(?<unique>${uuid}(?::\d+\b)?|${streamEntry})|(?<skipped>${time}|${otherNumber})|\d+(?:\.\d+)+|[a-z\d]+`,
  "gi",
);

/** Matches what follows a word that names the next values, such as the colon in JSON. */
const afterName = /\\?["'`]?(?:\s*(?::(?!:)|[=([]|in\b)|[-_./]\d)/iy;
const wordBeforeList = /^(?:in|any|array)$/i;
const onlyNumbers = /^[[{]?[\d, ]+[\]}]?$/;
const secondsOrMilliseconds = /^(?:1[6-9]|2[01])\d{8}(?:\d{3})?$/;
/** Jobs of different tasks share a queue, and the same argument means something else in each. */
const nameOfTask = /"(?:task|task_name|actor_name|class|job_class|kind|type)\\?": ?\\?"([a-z_.:/-]{1,80})\\?"/i;

const isGenerated = (word: string): boolean =>
  /\d{15}/.test(word) ||
  (word.length >= 8 && /[a-z]/i.test(word) && /\d|[a-z][A-Z]{2,}[a-z]|(?:[a-z][A-Z].?){3}/.test(word));

/** The last word of a name, in the singular. */
const nounOf = (name: string): string | undefined =>
  /[A-Z]?[a-z]+$|[A-Z]+$/.exec(name)?.[0].toLowerCase().replace(/ies$/, "y").replace(/s$/, "");

const withoutVersions = (text: string): string => text.replaceAll(/_v\d+\b/g, "");

/** Knows where in a value the reading stands. */
class Position {
  #name: string;
  #noun: string | undefined;
  #isInList: boolean;
  #counts = { numbers: 0, unique: 0 };
  #callCount = 0;

  /** `owner` is the noun for a number that is only called "id". */
  constructor(
    index: number,
    text: string,
    private readonly owner: string | undefined,
    isKey: boolean,
  ) {
    this.#name = String(index);
    this.#noun = isKey || /^[[{]/.test(text) ? owner : undefined;
    this.#isInList = onlyNumbers.test(text);
  }

  /** Passes the signs between two words. */
  passSigns(signs: string): void {
    if (/[)\]}]/.test(signs)) this.#isInList = false;
    if (signs.endsWith("{")) this.#isInList = true;
    if (!/\)\s*,\s*\(/.test(signs)) return;

    this.#callCount = 0;
    this.#begin("values", undefined);
  }

  /** Passes a word that is no key. `before` is the text just before it, and `sign` follows it if it is a name. */
  passWord(word: string, before: string, sign: string | undefined): void {
    this.#isInList = wordBeforeList.test(word);
    if (this.#isInList) return;

    this.#noun = undefined;
    if (sign === undefined) return;

    const name = word.toLowerCase();
    // The calls of a function differ, as in `unnest(ids), unnest(tries)`, whereas the same name in JSON begins the next item.
    if (sign.endsWith("(") && name !== "values") {
      this.#callCount += 1;
      return this.#begin(`${name} ${this.#callCount}`, before.endsWith("_") ? nounOf(word) : undefined);
    }
    if (!/^(?:ids?|pk)$/.test(name))
      return this.#begin(name, name === "values" ? undefined : nounOf(word.replace(/I[dD]s?$/, "")));

    const qualifier = /([a-z]{3,})["`]?[_.]["`]?$/i.exec(before)?.[1];
    this.#begin(`${qualifier ?? ""} id`, qualifier === undefined ? this.owner : nounOf(qualifier));
  }

  passValue(isUnique: boolean): Pick<PossibleKey, "label" | "noun"> {
    const sort = isUnique ? "unique" : "numbers";
    const place = { label: `${this.#name} ${sort} ${this.#counts[sort]}`, noun: this.#noun };
    if (this.#isInList) return place;

    this.#counts[sort] += 1;
    this.#noun = undefined;
    return place;
  }

  #begin(name: string, noun: string | undefined): void {
    this.#name = name;
    this.#noun = noun;
    this.#counts = { numbers: 0, unique: 0 };
  }
}

function* keysIn(versioned: string, position: Position): Generator<PossibleKey> {
  const text = withoutVersions(versioned);
  let end = 0;
  for (const { 0: word, index, groups } of text.matchAll(piece)) {
    position.passSigns(text.slice(end, index));
    end = index + word.length;
    if (groups?.["skipped"] !== undefined) continue;

    if (groups?.["unique"] !== undefined || isGenerated(word)) {
      const { label } = position.passValue(true);
      // A worker may count its locks, as in `UUID:17`. The UUID is then the worker's, and only the whole is the job's.
      const [withoutCount = word, count] = word.split(":");
      if (count !== undefined) yield { label: `${label} counted`, value: word, isUnique: true };
      yield { label, value: withoutCount, isUnique: true };
    } else if (/^[\d.]+$/.test(word)) {
      const place = position.passValue(false);
      const value = word.replace(/^0+(?=\d)/, "");
      if (/^\d+$/.test(value) && !secondsOrMilliseconds.test(value)) yield { ...place, value, isUnique: false };
    } else {
      afterName.lastIndex = end;
      position.passWord(word, text.slice(Math.max(0, index - 24), index), afterName.exec(text)?.[0]);
    }
  }
}

export function possibleKeysIn(values: readonly string[], table?: Table): readonly PossibleKey[] {
  const keys: PossibleKey[] = [];
  for (const [index, text] of values.entries()) {
    // A payload passes a queue unchanged, so its "id" means the same at both ends.
    const owner = /^(?:\[|\{\s*")/.test(text) ? "payload" : table && nounOf(withoutVersions(table.name));
    const position = new Position(index, text, owner, index === 0 && table?.isKeyFirst === true);
    const task = nameOfTask.exec(text)?.[1] ?? "";

    for (const key of keysIn(text, position)) {
      // A stored piece of a string would keep the whole text of its frame alive, so the key is copied.
      const value = Buffer.from(key.value.slice(-maxKeyLength)).toString();
      keys.push({ ...key, label: `${task} ${key.label}`, value });
      if (keys.length === maxKeysOfFrame) return keys;
    }
  }
  return keys;
}
