/** The nodes of the benchmarks have a secret, and so encrypt their traffic, as in production. */
export const SECRET = "the secret of a benchmark, on loopback";
