import { findNats, NatsServer } from "../../harness/servers/nats.ts";
import { ErlangSubject } from "./erlang-subject.ts";
import { NodeSubject } from "./node-subject.ts";
import type { StartSubject, Subject } from "./subject.ts";

export const FLOOR = "floor";
export const OURS = "rollcall";
export const ENTITIES = "rollcall entities";
export const FIRST_RELEASE = "release 98cbdf9";
const OURS_WITH_TLS = "rollcall with mTLS";
const OURS_TRACED = "rollcall with tracing";
const OURS_SAMPLED = "rollcall with 1 % traced";

/** The limits for a candidate: shares of the floor's rate, multiples of its latency, and microseconds per call. */
export interface Asked {
  readonly at64: number;
  readonly at1024: number;
  readonly oneAtATime?: number;
  readonly processorUs?: number;
}

export const ASKED: Readonly<Record<string, Asked>> = {
  [OURS]: { at64: 0.8, at1024: 0.7, oneAtATime: 1.15, processorUs: 6 },
  [OURS_WITH_TLS]: { at64: 0.7, at1024: 0.6 },
};

/** The candidates, by name. */
export const SUBJECTS: Readonly<Record<string, StartSubject>> = {
  [FLOOR]: () => NodeSubject.start(FLOOR, "floor"),
  "lower floor": () => NodeSubject.start("lower floor", "lower-floor"),
  [OURS]: () => NodeSubject.start(OURS, "rollcall"),
  [ENTITIES]: () => NodeSubject.start(ENTITIES, "entity"),
  "rollcall with many actors": () => NodeSubject.start("rollcall with many actors", "many-actors"),
  [FIRST_RELEASE]: () => NodeSubject.start(FIRST_RELEASE, "first-release"),
  [OURS_WITH_TLS]: () => NodeSubject.start(OURS_WITH_TLS, "rollcall-tls"),
  [OURS_TRACED]: () => NodeSubject.start(OURS_TRACED, "rollcall-traced"),
  "rollcall with metrics": () => NodeSubject.start("rollcall with metrics", "rollcall-metrics"),
  [OURS_SAMPLED]: () => NodeSubject.start(OURS_SAMPLED, "rollcall-sampled"),
  moleculer: () => NodeSubject.start("moleculer", "moleculer"),
  "grpc-js": () => NodeSubject.start("grpc-js", "grpc"),
  nats: async () => {
    const server = await NatsServer.start(await findNats("any"));
    const address = `127.0.0.1:${server.port}`;
    const dispose = () => server[Symbol.asyncDispose]();
    return NodeSubject.start("nats", "nats", { address, pid: server.process.pid, [Symbol.asyncDispose]: dispose });
  },
  Erlang: () => ErlangSubject.start(),
};

/** Starts the candidates that are available, and prints why the others are not. */
export async function startSubjects(names: readonly string[]): Promise<Subject[]> {
  const subjects: Subject[] = [];
  for (const name of names) {
    try {
      subjects.push(await (SUBJECTS[name] as StartSubject)());
    } catch (error) {
      // Without the floor and Rollcall there is nothing to compare.
      if (name === FLOOR || name.startsWith(OURS)) throw error;
      console.log(`skipped ${name}: ${(error as Error).message}`);
    }
  }
  return subjects;
}
