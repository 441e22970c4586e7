// If the verifier contradicts an engine, neither can be trusted, so no checker catches this error.
// The caller names the saved history, and the command exits as a crash.

/** The verifier rejected the certificate of a verdict. This is a bug in Minos. */
export class CertificateMismatch extends Error {
  override readonly name = "CertificateMismatch";

  /** Copies the error and adds the path of the saved history. */
  keptAt(path: string): CertificateMismatch {
    return new CertificateMismatch(`${this.message}; the history is kept in ${path}`, { cause: this });
  }
}
