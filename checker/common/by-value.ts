import { canonical, type JsonValue } from "../../history/index.js";

/**
 * A map whose keys are JSON values that are compared by content. Lists and objects are looked up by their canonical
 * text. Numbers, strings and booleans are used as they are, because making that text is slow.
 */
export class ByValue<Item> {
  readonly #byPrimitive = new Map<JsonValue, Item>();
  readonly #byText = new Map<string, Item>();

  get(value: JsonValue): Item | undefined {
    return typeof value === "object" ? this.#byText.get(canonical(value)) : this.#byPrimitive.get(value);
  }

  /** Returns the item. */
  set(value: JsonValue, item: Item): Item {
    if (typeof value === "object") this.#byText.set(canonical(value), item);
    else this.#byPrimitive.set(value, item);
    return item;
  }

  values(): readonly Item[] {
    return [...this.#byPrimitive.values(), ...this.#byText.values()];
  }
}
