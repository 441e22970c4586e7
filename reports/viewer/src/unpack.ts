// A report holds both its own code (the "viewer") and the run's data deflated and in base 64. `boot.ts` unpacks the
// code with these functions, and `main.tsx` unpacks the data.
import { messageOf } from "../../../common/message-of.js";

/** Throws if the text is not in base 64. */
export function fromBase64(text: string): Uint8Array {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  // A plain loop is used, because `Uint8Array.from` takes seconds for the data of a long run.
  for (let index = 0; index < bytes.length; index++) bytes[index] = binary.charCodeAt(index);
  return bytes;
}

/** Inflates raw deflate data. The result is a `Response`, because that can be read as text or as bytes. */
export function inflated(bytes: Uint8Array): Response {
  const blob = new Blob([bytes as Uint8Array<ArrayBuffer>]);
  return new Response(blob.stream().pipeThrough(new DecompressionStream("deflate-raw")));
}

/** Takes the bytes out of the script element with this id. Throws if the page has no such element. */
export function takeData(id: string): Uint8Array {
  const element = document.querySelector(`#${id}`);
  if (element === null) throw new Error("this page is the empty template of a report, and holds no run");

  const data = fromBase64(element.textContent ?? "");
  // These elements hold the largest strings of the page. Removing one lets the browser free that memory.
  element.remove();
  return data;
}

/** Replaces the page with the reason why it cannot be shown. */
export function showUnreadable(error: unknown): void {
  const line = document.createElement("p");
  line.className = "loading";
  line.textContent = `This report cannot be read: ${messageOf(error)}.`;
  document.querySelector("#app")?.replaceChildren(line);
  document.documentElement.dataset["ready"] = "failed";
}
