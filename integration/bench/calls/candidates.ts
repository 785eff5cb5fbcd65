import type { Candidate } from "./candidate.ts";

export const FLOOR = "floor";
export const OURS = "rollcall";
const PLAIN = "rollcall without a secret";
export const ENTITIES = "rollcall entities";
export const MANY_ACTORS = "rollcall with many actors";
export const RELEASE = "last release";
export const OURS_WITH_TLS = "rollcall with mTLS";

/** Each process imports only the libraries of its own candidate. */
export const CANDIDATES = {
  [FLOOR]: async () => (await import("./candidates/floor.ts")).floor,
  [OURS]: async () => (await import("./candidates/rollcall.ts")).rollcall(),
  [PLAIN]: async () => (await import("./candidates/rollcall.ts")).rollcall({ hasSecret: false }),
  [ENTITIES]: async () => (await import("./candidates/keys.ts")).byKey,
  [MANY_ACTORS]: async () => (await import("./candidates/keys.ts")).manyActors,
  [RELEASE]: async () => (await import("./candidates/last-release.ts")).candidate,
  [OURS_WITH_TLS]: async () => (await import("./candidates/tls.ts")).candidate,
  moleculer: async () => (await import("./candidates/moleculer.ts")).candidate,
  nats: async () => (await import("./candidates/nats.ts")).candidate,
  "lock in Redis": async () => (await import("./candidates/redis-lock.ts")).candidate,
} satisfies Record<string, () => Promise<Candidate>>;

export type CandidateName = keyof typeof CANDIDATES;
