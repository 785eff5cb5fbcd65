/** Speaks protocol 1.1. It has no leases, entities, topics or jobs, and no adapters for Redis and PostgreSQL. */
export const FIRST_RELEASE = "98cbdf9";

/**
 * The commits of all releases, oldest first. Tests check that today's nodes can join their clusters, and that
 * programs for them still compile. Each release adds a line.
 */
export const RELEASES: readonly string[] = [FIRST_RELEASE, "2357357"];
