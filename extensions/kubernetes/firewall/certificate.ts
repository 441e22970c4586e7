// Makes the self-signed certificate of a run's admission webhook. Node.js can sign, but cannot write a certificate, so
// this file encodes the few fields that RFC 5280 requires in DER.
import { generateKeyPairSync, sign, X509Certificate } from "node:crypto";

const tags = {
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  identifier: 0x06,
  text: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
  dnsName: 0x82,
  version: 0xa0,
  extensions: 0xa3,
};

/** A length up to 127 takes one byte. A greater one follows a byte that says how many bytes it has. */
function encodeLength(length: number): Buffer {
  if (length < 0x80) return Buffer.of(length);
  return length < 0x100 ? Buffer.of(0x81, length) : Buffer.of(0x82, length >> 8, length & 0xff);
}

function field(tag: keyof typeof tags, ...parts: readonly (Buffer | string)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.of(tags[tag]), encodeLength(content.length), content]);
}

const identifier = (hex: string): Buffer => field("identifier", Buffer.from(hex, "hex"));
const ecdsaWithSha256 = field("sequence", identifier("2a8648ce3d040302"));
const commonName = identifier("550403");
const subjectAltName = identifier("551d11");

/** Returns a new key and its certificate for this host, both as PEM. */
export function selfSignedCertificate(host: string): { readonly certificate: string; readonly key: string } {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const subject = field("sequence", field("set", field("sequence", commonName, field("text", "minos"))));
  const hostNames = field("octetString", field("sequence", field("dnsName", host)));
  // The key ends with its run, and the API server's clock may differ from ours. So the certificate is always valid.
  const validity = field("sequence", field("utcTime", "700101000000Z"), field("generalizedTime", "99991231235959Z"));

  const version3 = field("version", field("integer", Buffer.of(2)));
  const serialNumber = field("integer", Buffer.of(1));
  const keyInfo = publicKey.export({ type: "spki", format: "der" });
  const extensions = field("extensions", field("sequence", field("sequence", subjectAltName, hostNames)));
  const body = field(
    "sequence",
    version3,
    serialNumber,
    ecdsaWithSha256,
    subject,
    validity,
    subject,
    keyInfo,
    extensions,
  );

  const signature = field("bitString", Buffer.of(0), sign("sha256", body, privateKey));
  return {
    certificate: new X509Certificate(field("sequence", body, ecdsaWithSha256, signature)).toString(),
    key: privateKey.export({ type: "pkcs8", format: "pem" }),
  };
}
