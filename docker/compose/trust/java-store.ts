// Reads and writes the trust stores of Java, such as `cacerts`.
//
// A JDK brings its store as JKS, or as PKCS #12 without a password. Both hold each certificate as plain DER, and Java
// reads JKS wherever it expects either. So a store is read by looking for certificates, and is always written as JKS.
import { createHash, X509Certificate } from "node:crypto";
import { orElse } from "../../../common/index.js";

export const defaultStorePassword = "changeit";

/** A certificate is a sequence with a length of two bytes, which begins with another such sequence. */
const sequence = Buffer.from([0x30, 0x82]);
/** The object identifiers that mark a private key in JKS, and in PKCS #12. */
const marksOfKeys = ["2b060104012a021101", "2a864886f70d010c0a0102"].map((hex) => Buffer.from(hex, "hex"));

/** Returns no certificates for a store that is encrypted, or that also holds a private key, which Minos must not copy. */
export function certificatesInStore(store: Buffer): readonly X509Certificate[] {
  if (marksOfKeys.some((mark) => store.includes(mark))) return [];

  const certificates: X509Certificate[] = [];
  for (let start = store.indexOf(sequence); start !== -1;) {
    const certificate = orElse(null, () => new X509Certificate(store.subarray(start, endOfSequence(store, start))));
    if (certificate !== null) certificates.push(certificate);
    start = store.indexOf(sequence, start + (certificate?.raw.length ?? 1));
  }
  return certificates;
}

const endOfSequence = (bytes: Buffer, start: number): number => start + 4 + bytes.readUInt16BE(start + 2);

function integer(value: number, byteCount: number): Buffer {
  const bytes = Buffer.alloc(byteCount);
  bytes.writeUIntBE(value, 0, byteCount);
  return bytes;
}

const text = (value: string): Buffer => Buffer.concat([integer(value.length, 2), Buffer.from(value)]);

/** The format is that of the JDK's class `sun.security.provider.JavaKeyStore`. */
export function storeOf(certificates: readonly X509Certificate[], password: string): Buffer {
  const magic = 0xfeedfeed;
  const version = 2;
  const trustedCertificate = 2;
  const creationTime = Buffer.alloc(8);

  const entries = certificates.flatMap(({ raw }, index) => [
    integer(trustedCertificate, 4),
    text(`authority-${index}`),
    creationTime,
    text("X.509"),
    integer(raw.length, 4),
    raw,
  ]);
  const body = Buffer.concat([integer(magic, 4), integer(version, 4), integer(certificates.length, 4), ...entries]);
  const digest = createHash("sha1").update(Buffer.from(password, "utf16le").swap16()).update("Mighty Aphrodite");
  return Buffer.concat([body, digest.update(body).digest()]);
}
