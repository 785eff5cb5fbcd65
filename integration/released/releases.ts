/** The commit of the last release. Its nodes share a cluster with today's nodes, and its documented programs compile. */
export const LAST_RELEASE = "d7087fd5a";
