// Reads the run's data from the page.
import { decodeFromText } from "../../letters.js";
import { payloadElement } from "../../payload.js";
import { ofLength, readSections } from "../../sections.js";
import { runOf, type Run } from "./load.js";
import { inflated } from "./unpack.js";

export async function loadRun(): Promise<Run> {
  const element = document.querySelector(`#${payloadElement}`);
  if (element === null) throw new Error("this page carries no run: it is the empty viewer");
  const data = decodeFromText((element.textContent ?? "").trim());
  // Free the largest string of the page.
  element.remove();
  const sections = readSections(data).map(async ({ length, bytes }) =>
    ofLength(length, new Uint8Array(await inflated(bytes).arrayBuffer())),
  );
  return runOf(await Promise.all(sections));
}
