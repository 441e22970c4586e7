// Works around a slow path of Node.js 20 in the sources that vitest loads.
//
// There, an object that begins with a spread and then gets further fields, as in `{ ...fault, at_ms: 0 }`, gets new
// hidden classes each time. It takes thirty times as long as the same object behind an empty spread, and slows down all
// code that reads it later. Both forms give the same fields in the same order.
import type { Plugin } from "vitest/config";

/**
 * The compiler has already printed the code. It puts each field of such an object on a line of its own, and indents with
 * tabs, which no text in our sources does.
 */
const leadingSpread = /\{(?=\n\t+\.\.\.)/g;

export const fastSpreads: Plugin = {
  name: "fast-spreads",
  enforce: "post",
  // No token moves, so the source map stays true.
  transform: (code) => ({ code: code.replaceAll(leadingSpread, "{ ...{},"), map: null }),
};
