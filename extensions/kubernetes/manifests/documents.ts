// Parses files of manifests as `kubectl` does. An error names the file and the line, but never quotes that line, because
// the secrets of a file that cannot be parsed are unknown.
import { dirname } from "node:path";
import { isCollection, LineCounter, parseAllDocuments, visit, type Document } from "yaml";
import { orUsageError, UsageError } from "../../../common/index.js";
import { maxBytesOf, readBounded } from "../../../history/index.js";
import { isFields, listAt, textAt } from "./fields.js";
import { helmHint, kustomizeHint } from "./files.js";
import type { ManifestObject } from "./types.js";

export interface LocatedObject {
  readonly object: ManifestObject;
  /** Where the object's document begins, as `FILE:LINE`. */
  readonly place: string;
}

export interface Documents {
  readonly objects: readonly LocatedObject[];
  /** The content of `x-minos` and its file, or null if no document has it. */
  readonly extension: { readonly section: unknown; readonly file: string } | null;
}

/** The definitions of an operator's resources alone can take several megabytes. */
const maxFileBytes = 4 * maxBytesOf.settings;

/**
 * Kubernetes takes booleans and octal numbers from YAML 1.1, so `defaultMode: 0755` is 493. The parser's own mode for
 * that version would also convert `12:30` and dates, which Kubernetes keeps as texts.
 */
function applyOldScalars(document: Document): void {
  visit(document, {
    Scalar(position, scalar) {
      if (position === "key" || scalar.type !== "PLAIN" || scalar.tag !== undefined) return;

      const source = scalar.source ?? "";
      if (/^(?:[yY]|[yY]es|YES|[oO]n|ON)$/.test(source)) scalar.value = true;
      else if (/^(?:[nN]|[nN]o|NO|[oO]ff|OFF)$/.test(source)) scalar.value = false;
      else if (/^[-+]?0[0-7]+$/.test(source)) scalar.value = Number.parseInt(source, 8);
      else if (/^[-+]?[1-9][\d_]*$/.test(source)) scalar.value = Number(source.replaceAll("_", ""));
    },
  });
}

/** Returns the offset of the first `{{ … }}` outside a text. YAML takes that for a map whose key is a map. */
function templateOffsetIn(document: Document, text: string): number | undefined {
  const offsets: number[] = [];
  visit(document, {
    Map(_, { range, items }) {
      if (range && text.startsWith("{{", range[0]) && isCollection(items[0]?.key)) offsets.push(range[0]);
    },
  });
  return offsets[0];
}

function objectsOf(value: unknown, file: string, place: string): readonly LocatedObject[] {
  if (textAt(value, "apiVersion").startsWith("kustomize.config.k8s.io/"))
    throw new UsageError(`${place}: this is a kustomization`, kustomizeHint(dirname(file)));
  if (isFields(value) && textAt(value, "kind").endsWith("List") && "items" in value)
    return listAt(value, "items").flatMap((item) => objectsOf(item, file, place));

  const missing = ["apiVersion", "kind", "metadata.name"].find((path) => textAt(value, path) === "");
  if (missing !== undefined)
    throw new UsageError(
      `${place}: the document has no ${missing}`,
      "each document must be an object of Kubernetes or x-minos; if this file is neither, name the others one by one",
    );
  return [{ object: value as ManifestObject, place }];
}

/** Returns the documents of a file that are not empty. JSON is YAML too. */
function parseFile(file: string): readonly { readonly value: unknown; readonly place: string }[] {
  const text = orUsageError(file, () => readBounded(file, maxFileBytes).toString());
  const lineCounter = new LineCounter();
  const placeOf = (offset: number): string => `${file}:${lineCounter.linePos(offset).line}`;
  // Charts often render a label twice, and Kubernetes takes the last one.
  const documents = parseAllDocuments(text, { lineCounter, merge: true, uniqueKeys: false, prettyErrors: false });

  return [...documents].flatMap((document) => {
    const templateOffset = templateOffsetIn(document, text);
    if (templateOffset !== undefined)
      throw new UsageError(`${placeOf(templateOffset)}: this is a template, and no manifest`, helmHint("CHART"));
    const [error] = document.errors;
    if (error !== undefined) throw new UsageError(`${placeOf(error.pos[0])}: ${error.message.replace(/: .*/s, "")}`);

    // In x-minos, `convergence: on` is a word, as it is in a compose file.
    if (!document.has("x-minos")) applyOldScalars(document);
    const place = placeOf(document.contents?.range[0] ?? 0);
    const value = orUsageError(place, (): unknown => JSON.parse(JSON.stringify(document.toJS())));
    return value === null ? [] : { value, place };
  });
}

/** Reads all objects and `x-minos`. Throws UsageError for a document that is neither. */
export function readDocuments(files: readonly string[]): Documents {
  const objects: LocatedObject[] = [];
  let extension: Documents["extension"] = null;

  for (const file of files) {
    for (const { value, place } of parseFile(file)) {
      if (!isFields(value) || !("x-minos" in value)) objects.push(...objectsOf(value, file, place));
      else if (Object.keys(value).length > 1)
        throw new UsageError(`${place}: x-minos needs a document of its own`, "separate it with a line of ---");
      else if (extension === null) extension = { section: value["x-minos"], file };
      else throw new UsageError(`${place}: ${extension.file} has x-minos already`, "merge the two");
    }
  }
  return { objects, extension };
}
