/** The sorted fields of a campaign's summary. Scripts of users read them, so a change must be deliberate. */
export const summaryFields = `accepted avoided_families backends began canary combinations counts damaged
  elapsed_ms exit_code finds finds_at_speed has_ended_at_find hunt interrupted kind known_bugs missing_shards name
  not_run not_tested pairs parked_bugs phase reached results runs setup_warnings shard starved stopped suspects
  systems unjudged updated valid version violation_rate_below`.split(/\s+/);
