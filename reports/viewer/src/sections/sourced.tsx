// A statement about a violation that comes from elsewhere, with its source.

interface SourcedProperties {
  /** The bold words that begin the paragraph. */
  readonly lead: string;
  readonly message: string;
  /** Where the statement comes from. Only an `https://` address becomes a link. */
  readonly source: string;
}

/** A statement about a violation, such as that it is a known bug, with its source. */
export function SourcedStatement({ lead, message, source }: SourcedProperties) {
  const link = (
    <a href={source} rel="noreferrer">
      Source
    </a>
  );
  return (
    <p class="meanwhile value-text">
      <strong>{lead}</strong> {message} {source.startsWith("https://") ? link : source}
    </p>
  );
}
