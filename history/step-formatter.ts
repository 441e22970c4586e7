// Formats the steps of transactions for the checker, the terminal and the report.
import type { JsonValue } from "./operation.js";
import type { MicroOperation } from "./micro-operation.js";

/** The most elements of a list that are all shown. A longer list shows only its end, and the elements that matter. */
const maxElements = 4;

/** Returns functions that format steps. `valueText` formats one value, and may shorten it. */
export function stepFormatter(valueText: (value: JsonValue) => string) {
  /**
   * `x` or `key 7`. Keywords and short names such as `x` or `k12` stand alone. Any other key could pass for a value, or
   * for a word of the sentence such as "a", and so gets the word "key" before it.
   */
  const keyText = (key: JsonValue): string => {
    if (typeof key === "string" && /^:?(?:[b-z]|[a-z]{1,12}\d{1,12})$/.test(key)) return key;
    const text = valueText(key);
    return text.startsWith(":") ? text : `key ${text}`;
  };

  /** `7` or `[…, 6, 7]`. A shortened list still shows the `kept` elements. */
  const answerText = (value: JsonValue, kept: readonly JsonValue[]): string => {
    if (!Array.isArray(value)) return valueText(value);
    const wanted = new Set(kept.map(valueText));
    const isShown = (text: string, index: number): boolean =>
      value.length <= maxElements || index >= value.length - 2 || wanted.has(text);
    const elements = value.map(valueText).map((text, index) => (isShown(text, index) ? text : "…"));
    const withSingleGaps = elements.filter((text, index) => text !== "…" || elements[index - 1] !== "…");
    return `[${withSingleGaps.join(", ")}]`;
  };

  /** `append 7 to x` or `read x = […, 6, 7]`. */
  const stepText = (
    [action, key, value, version]: MicroOperation,
    isAnswered: boolean,
    kept: readonly JsonValue[] = [],
  ): string => {
    const suffix = version === undefined ? "" : ` (version ${valueText(version)})`;
    if (action !== "r") return `${action === "w" ? "write" : "append"} ${valueText(value)} to ${keyText(key)}${suffix}`;
    return `read ${keyText(key)}${isAnswered ? ` = ${answerText(value, kept)}${suffix}` : ""}`;
  };

  return { keyText, answerText, stepText };
}
