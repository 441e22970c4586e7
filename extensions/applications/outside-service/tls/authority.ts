// Makes the certificate authority of one run, and the one certificate that it ever signs: that of the hosts which Minos plays.
//
// The authority's key cannot be exported, and is dropped after that signature. The hosts' key stays in this process's
// memory. Name constraints keep the authority from vouching for any other domain, or for an IP address.
// This file is loaded only if a run needs TLS, as its libraries are large.
// oxlint-disable-next-line import/no-unassigned-import -- @peculiar/x509 needs this polyfill before it is loaded.
import "reflect-metadata";
import { KeyObject, randomUUID } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import * as x509 from "@peculiar/x509";

/** All texts are in the format PEM. */
export interface Certificates {
  /** The certificate that the callers must trust. */
  readonly authority: string;
  /** What a TLS server needs to answer for the hosts. */
  readonly server: { readonly cert: string; readonly key: string };
}

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
/** A fault may shift a caller's clock by years, and an expired certificate would then be a fault that no plan has. */
const validity = { notBefore: new Date("1971-01-01"), notAfter: new Date("2200-01-01") };

function constraintTo(hostnames: readonly string[]): x509.Extension {
  const subtreesOf = (names: readonly Partial<asn1.GeneralName>[]) =>
    new asn1.GeneralSubtrees(names.map((name) => new asn1.GeneralSubtree({ base: new asn1.GeneralName(name) })));
  const constraints = new asn1.NameConstraints({
    permittedSubtrees: subtreesOf(hostnames.map((dNSName) => ({ dNSName }))),
    excludedSubtrees: subtreesOf([{ iPAddress: "0.0.0.0/0" }, { iPAddress: "::/0" }]),
  });
  return new x509.Extension(asn1.id_ce_nameConstraints, true, AsnConvert.serialize(constraints));
}

/** The extensions are those that the strict checks of Python and OpenSSL require. */
export async function certify(hostnames: readonly string[]): Promise<Certificates> {
  const authorityKeys = await crypto.subtle.generateKey(algorithm, false, ["sign", "verify"]);
  const serverKeys = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);

  const authority = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity,
    name: `CN=Minos test run ${randomUUID()}`,
    keys: authorityKeys,
    signingAlgorithm: algorithm,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      await x509.SubjectKeyIdentifierExtension.create(authorityKeys.publicKey),
      constraintTo(hostnames),
    ],
  });
  const server = await x509.X509CertificateGenerator.create({
    ...validity,
    subject: "CN=The outside service of Minos",
    issuer: authority.subject,
    publicKey: serverKeys.publicKey,
    signingKey: authorityKeys.privateKey,
    signingAlgorithm: algorithm,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(
        hostnames.map((value): x509.JsonGeneralName => ({ type: x509.DNS, value })),
      ),
      await x509.AuthorityKeyIdentifierExtension.create(authorityKeys.publicKey),
    ],
  });

  const key = KeyObject.from(serverKeys.privateKey).export({ type: "pkcs8", format: "pem" });
  return { authority: `${authority.toString("pem")}\n`, server: { cert: server.toString("pem"), key } };
}
