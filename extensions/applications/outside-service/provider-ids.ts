// Follows a submitted id through the ids that the provider gives to its effects. A later step often names only those:
//
//   POST /charges {"order": 1100000042}   ──►   {"id": "call_7"}
//   POST /charges/call_7/capture                is a call for 1100000042
//
// A word of an answer stands for the ids of its call, if it looks generated and the call did not have it. It stands for nothing
// once it has come with another id too, as the id of a customer or the fixed answer of a stub does.
import type { Place } from "../effects/events.js";
import { idsAt } from "./places.js";
import {
  fieldsOfBody,
  headerOf,
  textOfAnswer,
  type Field,
  type ServiceAnswer,
  type ServiceRequest,
} from "./request.js";
import { isVariable, pathOf } from "./routes.js";

/** Beyond these numbers of words, a call that names one belongs to no id, and the verdict says so. */
const maxWords = { ofMessage: 2_000, ofRun: 1_000_000 };

/** An amount or a time may come again by chance. So a number is taken only from an address, or from a field for ids. */
const fieldOfIds = /(?:^path|^location|(?:^|[._[])id\]?|Id|ID)$/;
const numberOrDate = /^[\d-]+(?:T[\dZ]*)?$|^\d+Z$/;

function wordsIn(fields: readonly Field[]): ReadonlySet<string> {
  const words = fields.flatMap(({ name, value }) =>
    (value.match(/[\w-]+/g) ?? []).filter((word) => fieldOfIds.test(name) || !numberOrDate.test(word)),
  );
  return new Set(words.values().filter(isVariable).take(maxWords.ofMessage));
}

const wordsOfCall = (request: ServiceRequest, fields: readonly Field[]): ReadonlySet<string> =>
  wordsIn([{ name: "path", value: pathOf(request) }, ...fields]);

function wordsOfAnswer(answer: ServiceAnswer): ReadonlySet<string> {
  const fields = fieldsOfBody({ headers: answer.headers ?? {}, body: textOfAnswer(answer) });
  return wordsIn([{ name: "location", value: headerOf(answer, "location") ?? "" }, ...fields]);
}

export class ProviderIds {
  /** For each word, the places of the call that it has answered, or null if it stands for nothing. */
  readonly #placesByWord = new Map<string, readonly Place[] | null>();

  /** Learns from a call that was carried out. `places` has the ids that it was for. */
  learn(request: ServiceRequest, fields: readonly Field[], places: readonly Place[], answer: ServiceAnswer): void {
    const ids = new Set(idsAt(places));
    const ofCall = wordsOfCall(request, fields);

    for (const word of wordsOfAnswer(answer).union(ofCall)) {
      const known = this.#placesByWord.get(word);
      if (known === undefined && !ofCall.has(word) && this.#placesByWord.size < maxWords.ofRun)
        this.#placesByWord.set(word, ids.size === 0 ? null : places);
      if (known != null && !idsAt(known).every((id) => ids.has(id))) this.#placesByWord.set(word, null);
    }
  }

  /** The ids for which the words of a call stand, at their places in the calls that have named them. */
  follow(request: ServiceRequest, fields: readonly Field[]): readonly Place[] {
    const places = [...wordsOfCall(request, fields)].flatMap((word) => this.#placesByWord.get(word) ?? []);
    const byName = Map.groupBy(places, ({ name }) => name);
    return Array.from(byName, ([name, alike]) => ({ name, ids: idsAt(alike) }));
  }
}
