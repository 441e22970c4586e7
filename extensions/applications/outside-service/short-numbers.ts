// Tells the short numbers that are a part of a route's name from those that are the keys of the application's rows.
//
//   POST /hooks/1, POST /hooks/2          each id calls both: two routes
//   POST /events order-1, … order-2, …    each id has a number of its own: one route, POST /events *
//
// One call cannot tell them apart, and two routes that are taken for one would make a correct application seem to repeat its effect.
// So a number stays in the name until the third id has brought a third one, and for good if ids share one, or an id has two.

const maxTemplates = 1_000;
const idsWithOwnRoute = 2;

/** Matches a word with a digit, other than a version such as `v2`. */
const wordWithNumber = /(?<![\w-])(?!v\d+(?![\w-]))[\w-]*\d[\w-]*/g;

interface Template {
  /** The first names that fit the template, with the ids that have called them. A retry must get the same name. */
  readonly idsByName: Map<string, number>;
  numbersAre: "unknown" | "fixed" | "keys";
}

export class ShortNumbers {
  readonly #templates = new Map<string, Template>();

  /** The name of a call's route, without the numbers that have turned out to be keys. */
  withoutKeys(name: string, service: string, [id]: readonly number[]): string {
    const general = name.replaceAll(wordWithNumber, "*");
    const place = `${general} ${service}`;
    if (general === name || (!this.#templates.has(place) && this.#templates.size >= maxTemplates)) return name;

    const template = this.#templates.getOrInsertComputed(place, (): Template => ({
      idsByName: new Map(),
      numbersAre: "unknown",
    }));
    const { idsByName } = template;
    if (template.numbersAre === "unknown" && id !== undefined && idsByName.get(name) !== id) {
      if (idsByName.has(name) || idsByName.values().some((other) => other === id)) template.numbersAre = "fixed";
      else if (idsByName.size >= idsWithOwnRoute) template.numbersAre = "keys";
      else idsByName.set(name, id);
    }
    return template.numbersAre === "keys" && !idsByName.has(name) ? general : name;
  }
}
