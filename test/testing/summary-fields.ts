/** The sorted fields of a campaign's summary. Scripts of users read them, so a change must be deliberate. */
export const summaryFields = `accepted canary combinations counts damaged elapsed_ms exit_code finds finds_at_speed
  hunt kind known_bugs missing_shards name not_run not_tested pairs reached results runs setup_warnings shard starved
  stopped suspects systems unjudged valid version violation_rate_below`.split(/\s+/);
