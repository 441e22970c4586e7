// Says where in a call its ids stand. A call may name an id without being about it, and only the place tells the two apart
// (../effects/occurrences.ts).
//
// A *place* is the name of a field, without the numbers of its lists. In a longer text, the word before the id belongs to it:
//
//   {"order": 1100000042, "follows": 1100000041}         order   and   follows
//   {"items": [{"id": 1100000041}, {"id": 1100000042}]}  items.*.id
//   POST /charges/1100000042                             path after charges
import type { Place } from "../effects/events.js";
import { base64TextOf, fieldsOfJson, idsIn, idsOf, type Field, type ServiceRequest } from "./request.js";
import { pathOf } from "./routes.js";

const maxNameLength = 80;
/** Matches a plain word, or a number of ten digits. A part of a token is no word, because the history must not keep it. */
const wordOrNumber = /(?<![\w-])[A-Za-z](?:[a-z_]{0,30}[a-z])?(?![\dA-Za-z])|(?<![\dA-Za-z])\d{10}(?![\dA-Za-z])/g;

/** Many providers take a whole message as one field, in JSON or in Base64. That message has fields of its own. */
function unpacked({ name, value }: Field): readonly Field[] {
  const decoded = base64TextOf(value) ?? "";
  const text = idsIn(decoded).length > 0 ? decoded : value;
  try {
    return /^[[{]/.test(text) ? fieldsOfJson(JSON.parse(text), name) : [{ name, value: text }];
  } catch {
    return [{ name, value: text }];
  }
}

function* idsWithPlacesIn({ name, value }: Field): Generator<readonly [place: string, id: number]> {
  const field = name.replaceAll(/\d+/g, "*").slice(0, maxNameLength) || "body";
  for (const id of idsIn(name)) yield [field, id];

  const ids = new Set(idsIn(value));
  if (ids.size === 0) return;

  let place = field;
  for (const [token] of value.matchAll(wordOrNumber)) {
    if (/^\D/.test(token)) place = `${field} after ${token}`;
    else if (ids.has(Number(token))) yield [place, Number(token)];
  }
}

/** The places of a call's ids. Each id has at least one. */
export function placesOf(request: ServiceRequest, fields: readonly Field[]): readonly Place[] {
  const unplaced = new Set(idsOf(request, fields));
  const ids = new Set(unplaced);
  const idsByPlace = new Map<string, Set<number>>();

  for (const field of [{ name: "path", value: pathOf(request) }, ...fields.flatMap(unpacked)]) {
    for (const [place, id] of idsWithPlacesIn(field)) {
      if (ids.has(id)) idsByPlace.getOrInsertComputed(place, () => new Set()).add(id);
      unplaced.delete(id);
    }
  }

  for (const id of unplaced) idsByPlace.getOrInsertComputed("body", () => new Set()).add(id);
  return Array.from(idsByPlace, ([name, ofPlace]) => ({ name, ids: [...ofPlace] }));
}

/** Whether the user has named this place, or its whole field. */
export const isAmong = ({ name }: Place, statedNames: readonly string[] = []): boolean =>
  statedNames.some((stated) => name === stated || name.startsWith(`${stated} after `));

export const idsAt = (places: readonly Place[]): readonly number[] => [...new Set(places.flatMap(({ ids }) => ids))];
