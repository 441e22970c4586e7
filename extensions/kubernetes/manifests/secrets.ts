// Registers the secrets of manifests, so that Minos masks them in all that it writes (history/withheld-values.ts).
import { withholdArguments, withholdSecretsOfFile } from "../../../cluster/index.js";
import { bareImageOf } from "../../../docker/compose/index.js";
import { orElse } from "../../../common/index.js";
import {
  isSecretName,
  keepReadable,
  readableValues,
  recognisedSecretsIn,
  replaceInFiles,
  secretsInFile,
  withhold,
  withholdRandomWords,
  withholdRecognised,
} from "../../../history/index.js";
import {
  listAt,
  mapsIn,
  namedTextsIn,
  textAt,
  textsAt,
  textsIn,
  withMapsChanged,
  withoutKeys,
  type Fields,
  type NamedText,
} from "./fields.js";
import { contentOf, definitionKind, isOfKind } from "./kinds.js";
import { titlesNeededBy } from "./references.js";
import type { ManifestObject } from "./types.js";

/** Matches the keys under which a Secret says where to log in, and as whom. */
const descriptiveKey = /(?:^|[_.-])(?:user(?:name)?|host(?:name)?|port|db(?:name)?|database|namespace|type|provider)$/i;

const urlWithLogin = /^[\w+:]+:\/\/[^\s/]*:[^\s/]+@/;

function maskEntry(name: string, content: string): void {
  for (const { text: value } of secretsInFile(content)) {
    // Masking a password such as `postgres` would hide the names of pods and images, and so even give it away.
    if (readableValues.has(value)) continue;

    // A plain word such as the user `app` stays readable, because it means other things all over a log.
    const hasPlainWords = descriptiveKey.test(name) || urlWithLogin.test(value);
    withhold(hasPlainWords ? { name, value, isLiteral: true } : { name, value, isSecret: true });
  }
}

/** Keeps the host names readable that consist of public names, such as `db-0.db`. Logs are full of them. */
function keepHostsReadable(text: string): void {
  for (const host of text.match(/[\w.-]+/g) ?? []) {
    const labels = host.replace(/(?:\.default)?\.svc(?:\.cluster\.local)?$/, "").split(".");
    if (labels.every((label) => readableValues.has(label))) keepReadable(host);
  }
}

/** Keeps the name and the namespace of an object readable, although an operator's Secret may repeat them. */
export function keepNamesReadable(object: object): void {
  const name = textAt(object, "metadata.name");
  const namespace = textAt(object, "metadata.namespace");
  // The id of the run in its namespace looks like a generated key.
  for (const text of [name, namespace, `${name}.${namespace}`, ...namespace.split("-")]) keepReadable(text);
}

/** Masks the values of a Secret from now on, both in plain text and in Base64. An operator may have made the Secret. */
export function maskSecret(secret: object): void {
  keepNamesReadable(secret);
  for (const [name, value] of Object.entries(textsAt(secret, "stringData"))) maskEntry(name, value);
  for (const [name, encoded] of Object.entries(textsAt(secret, "data"))) {
    withhold({ name, value: encoded, isSecret: true });
    maskEntry(name, Buffer.from(encoded, "base64").toString());
  }
}

/** In a bug report, a file that repeats a Secret's value must get the stand-in that stand-ins.ts gives the Secret. */
function replaceSecretInFiles(secret: ManifestObject): void {
  for (const [name, content] of Object.entries(contentOf(secret)))
    for (const { text: value } of secretsInFile(content)) replaceInFiles({ name, value, isSecret: true });
}

/** Withholds what a container is told. As in a compose file, the plain words that are no secrets stay readable. */
function withholdGivenValues(container: Fields): void {
  for (const variable of listAt(container, "env")) {
    const value = textAt(variable, "value");
    if (value === "" || readableValues.has(value)) continue;

    const name = textAt(variable, "name");
    withhold({ name, value, isLiteral: true });
    // Kubernetes fills in `$(NAME)`, so such a value only refers to a secret.
    if (isSecretName(name) && !value.includes("$(")) replaceInFiles({ name, value });
  }

  const words = textsIn([container["command"], container["args"]]);
  withholdArguments(words, { isLiteral: true });
  for (const { value } of recognisedSecretsIn(words.join(" "), false)) withholdRecognised(value);
}

/** Matches the fields that say what an object is, where it runs, or which others it refers to. */
const identifyingField =
  /^(?:apiVersion|apiGroups?|kind|image(?:Name)?|secretName|nodeName|nodeSelector|affinity|\w+ClassName|\w+KeyRef)$/;
/** Matches a text that has the form of a name in Kubernetes, such as `zone-1`. Logs and messages are full of them. */
const hyphenatedName = /^[a-z][a-z\d]*(?:[./-][a-z\d]+)+$/;

/** Returns the value that a text of JSON holds, such as the copy of an object in an annotation, or null. */
const embeddedIn = (text: string): unknown =>
  /^\s*[[{]/.test(text) ? orElse(null, (): unknown => JSON.parse(text)) : null;

/** Returns the printable text that this one holds in Base64, also as the value of a header, or null. */
function decodedFrom(text: string): string | null {
  const encoded = text.replace(/^Basic /, "").trim();
  const decoded = Buffer.from(encoded, "base64").toString("latin1");
  return /^[ -~\t\r\n]{4,}$/.test(decoded) && btoa(decoded) === encoded ? decoded.trim() : null;
}

function withholdPasswordsInText({ name, text }: NamedText): void {
  const isName = (name === "name" && !/[\s=@]/.test(text)) || hyphenatedName.test(text);
  if (isName) withholdRandomWords(text);
  // Without the first line, a text of one word would be taken for a file that holds only a password.
  else withholdSecretsOfFile(name, `#\n${text}`);

  withholdPasswordsIn(embeddedIn(text));
  if (isSecretName(name) && !readableValues.has(text) && !text.includes("$(")) withholdRecognised(text);

  const decoded = decodedFrom(text);
  if (decoded === null) return;
  withholdPasswordsInText({ name, text: decoded });
  // The login of a registry or of HTTP has the form `user:password`.
  if (/^auth(?:orization)?$/i.test(name)) withholdPasswordsInText({ name, text: decoded.replace(/^[^:]*:/, "") });
}

/** Searches each text in a value for passwords, whatever its field is called, and however deep it lies. */
function withholdPasswordsIn(value: unknown): void {
  // A resource may wrap a whole Secret, and an annotation may keep an earlier version of one.
  for (const map of mapsIn(value)) if (map["kind"] === "Secret") maskSecret(map);

  const searched = withMapsChanged(value, (map) => withoutKeys(map, identifyingField));
  for (const text of namedTextsIn(searched)) withholdPasswordsInText(text);

  for (const [name, inner] of mapsIn(searched).flatMap((map) => Object.entries(map))) {
    // A password of digits needs no quotes in YAML, and a map of passwords has the users as its keys.
    const isNumber = typeof inner === "number" && /pass(?:word|wd)?$/i.test(name);
    if (isNumber) withholdRecognised(String(inner));
    if (name.includes("@")) withholdPasswordsInText({ name: "", text: name });
    if (isSecretName(name)) withholdPasswordsInText({ name, text: textAt(inner, "value") });
    if (/passwords$/i.test(name)) for (const text of textsIn(inner)) withholdRecognised(text);
  }
}

/** Registers the secrets of all objects. `publicNames` are further names that must stay readable. */
export function learnSecretsOf(given: readonly ManifestObject[], publicNames: readonly string[]): void {
  const objects = given.filter((object) => !isOfKind(object, definitionKind));
  const maps = objects.flatMap((object) => mapsIn(object["spec"]));

  const images = maps.flatMap((map) => textsIn([map["image"], map["imageName"]]));
  const paths = maps.flatMap((map) => textsIn(map["mountPath"]));
  const ports = maps
    .flatMap((map) => [map["port"], map["containerPort"]])
    .filter(Number.isInteger)
    .map(String);
  const names = objects.flatMap(({ metadata }) => textsIn([metadata.name, metadata.namespace]));
  const needed = objects.flatMap(titlesNeededBy).map((title) => title.replace(/.* /, ""));
  const parts = [...images.map((image) => bareImageOf(image)), ...paths.flatMap((path) => path.split("/"))];
  for (const name of [...publicNames, ...names, ...needed, ...images, ...paths, ...ports, ...parts]) keepReadable(name);
  for (const text of objects.flatMap((object) => textsIn(object["spec"]))) keepHostsReadable(text);

  for (const map of maps) withholdGivenValues(map);
  for (const secret of objects.filter((object) => isOfKind(object, "Secret"))) replaceSecretInFiles(secret);

  // A password may stand in a Secret, or openly anywhere else. The schemas of a definition only describe fields.
  for (const object of given) withholdPasswordsIn(isOfKind(object, definitionKind) ? object.metadata : object);
  const files = objects
    .filter((object) => isOfKind(object, "ConfigMap"))
    .flatMap((object) => Object.entries(contentOf(object)));
  for (const [name, text] of files) withholdSecretsOfFile(name, text);
}
