// Decides which files and variables make a service trust the run's authority, beside all that it trusts already.
import { X509Certificate } from "node:crypto";
import { posix } from "node:path";
import { rootCertificates } from "node:tls";
import { authorityInside } from "../../../extensions/applications/outside-service/played-hosts.js";
import { anchorName, type Bundles } from "./bundles.js";
import { certificatesInStore, storeOf } from "./java-store.js";

export interface Additions {
  /** The content that the service sees at each path. */
  readonly files: ReadonlyMap<string, Buffer | string>;
  readonly environment: Readonly<Record<string, string>>;
}

const folderInside = posix.dirname(authorityInside);

const certificatesInPem = (content: Buffer): readonly string[] =>
  content.toString("latin1").match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];

/** Returns null for a file that is no bundle, or that holds a private key. */
function withAuthority(content: Buffer, authority: string, javaPassword: string): Buffer | null {
  if (content.includes("PRIVATE KEY")) return null;
  if (isPem(content)) return Buffer.concat([content, Buffer.from(`\n${authority}`)]);

  const certificates = isJavaStore(content) ? certificatesInStore(content) : [];
  return certificates.length === 0 ? null : storeOf([...certificates, new X509Certificate(authority)], javaPassword);
}

/** RFC 7468 fixes this line. */
const endOfCertificate = "-----END CERTIFICATE-----";
/** The source of a program may embed certificates too, but it does not end with one. */
const isPem = (content: Buffer): boolean => content.toString("latin1").trimEnd().endsWith(endOfCertificate);
/** JKS begins with the bytes FE ED, and PKCS #12 with a sequence. */
const isJavaStore = ([first]: Buffer): boolean => first === 0xfe || first === 0x30;

export function additionsFor(bundles: Bundles, authority: string): Additions {
  const { files: found, systemBundle, ofVariables, anchors, anchorList, javaPassword } = bundles;
  const files = new Map<string, Buffer | string>([authorityInside, ...anchors].map((path) => [path, authority]));
  if (anchorList !== null) files.set(anchorList.path, `${anchorList.content.toString()}\n${anchorName}\n`);
  for (const [path, content] of found) {
    const extended = withAuthority(content, authority, javaPassword);
    if (extended !== null) files.set(path, extended);
  }

  // Node.js has its authorities built in, and adds those of its variable. SSL_CERT_FILE replaces a program's bundle
  // instead, so its file has all that the service has trusted.
  const trusted = new Set(found.values().flatMap(certificatesInPem));
  const defaults = new Map<string, readonly string[] | null>([
    ["NODE_EXTRA_CA_CERTS", []],
    ["SSL_CERT_FILE", trusted.size > 0 ? [...trusted] : rootCertificates],
  ]);
  // A variable that names an extended bundle keeps its value, because the service may rebuild that file when it starts. A file
  // that the service only makes then cannot be extended, and must not be replaced.
  const stated = ofVariables
    .entries()
    .map(
      ([name, file]) => [name, file === null || files.has(file.path) ? null : certificatesInPem(file.content)] as const,
    );

  const environment: Record<string, string> = {};
  for (const [variable, certificates] of new Map([...defaults, ...stated])) {
    if (certificates === null) continue;

    // The default names the system's bundle, so that the authorities which a service installs at its start count too.
    const isOfSystem = variable === "SSL_CERT_FILE" && !ofVariables.has(variable) && files.has(systemBundle ?? "");
    const path = (isOfSystem ? systemBundle : undefined) ?? `${folderInside}/${variable}.pem`;
    files.set(path, [...certificates, authority].join("\n"));
    environment[variable] = path;
  }
  return { files, environment };
}
