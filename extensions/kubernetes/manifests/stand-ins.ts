// Takes the values of Secrets out of a file of manifests, for the archive of a bug report.
//
// A search for each value would not do. YAML may fold, indent or escape a value, and a stand-in under `data` would have
// to be Base64. So each Secret is written anew, and the rest of the file stays as it is.
import { parseAllDocuments, visit } from "yaml";
import { standInOfFile } from "../../../history/index.js";
import { isFields, textAt, textsAt, valueAt, type Fields } from "./fields.js";

/** kubectl keeps a copy of the whole object in this annotation. */
const copyAnnotation = "kubectl.kubernetes.io/last-applied-configuration";

function madeUpValue(name: string, value: string): string {
  // The API server refuses the credentials for a registry unless they are JSON.
  if (name === ".dockerconfigjson" || name === ".dockercfg") return "{}";
  return standInOfFile(name, value);
}

function madeUpSecret(secret: Fields): Fields {
  const decoded = Object.entries(textsAt(secret, "data")).map(
    ([name, encoded]) => [name, Buffer.from(encoded, "base64").toString()] as const,
  );
  const entries = [...decoded, ...Object.entries(textsAt(secret, "stringData"))];
  const stringData = Object.fromEntries(entries.map(([name, value]) => [name, madeUpValue(name, value)]));

  const annotations = { ...textsAt(secret, "metadata.annotations"), [copyAnnotation]: undefined };
  return {
    ...secret,
    metadata: { ...(valueAt(secret, "metadata") as Fields), annotations },
    data: undefined,
    stringData,
  };
}

/** Returns the text of a file of manifests, with a stand-in for each value of its Secrets. */
export function withMadeUpSecrets(text: string): string {
  let result = "";
  let doneUntil = 0;

  for (const document of parseAllDocuments(text, { merge: true, uniqueKeys: false })) {
    visit(document, {
      Map(_, map) {
        const object: unknown = map.has("data") || map.has("stringData") ? map.toJS(document) : null;
        if (!map.range || !isFields(object) || textAt(object, "kind") !== "Secret") return undefined;

        // JSON in one line fits any indentation.
        const [start, end] = map.range;
        result += text.slice(doneUntil, start) + JSON.stringify(madeUpSecret(object));
        doneUntil = start + text.slice(start, end).trimEnd().length;
        return visit.SKIP;
      },
    });
  }
  return result + text.slice(doneUntil);
}
