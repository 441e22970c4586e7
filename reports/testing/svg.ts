// Takes a picture apart, for tests.
import { expect } from "vitest";

/** Checks that the elements nest properly, and returns their names. */
export function elementsOf(svg: string): readonly string[] {
  const open: string[] = [];
  const names: string[] = [];
  for (const [, end, name = "", rest = ""] of svg.matchAll(/<(\/?)([A-Za-z]+)((?:[^<>"]|"[^"<]*")*)>/g)) {
    if (end === "/") expect(open.pop()).toBe(name);
    else {
      names.push(name);
      if (!rest.endsWith("/")) open.push(name);
    }
  }
  expect(open).toEqual([]);
  expect(svg.replaceAll(/<(\/?)([A-Za-z]+)((?:[^<>"]|"[^"<]*")*)>/g, "")).not.toMatch(
    /[<>]|&(?!(amp|lt|gt|quot|#39);)/,
  );
  return names;
}

export const textIn = (svg: string): string =>
  svg
    .replaceAll(/<title>.*?<\/title>|<desc>.*?<\/desc>|<style>.*?<\/style>/gs, "")
    .replaceAll(/<[^>]*>/g, " ")
    .replaceAll(/\s+/g, " ");
