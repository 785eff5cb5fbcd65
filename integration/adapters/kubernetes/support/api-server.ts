import type { ApiWriter } from "../../../../adapters/kubernetes/test/support/api-writer.ts";
import type { Cleanup } from "../../../harness/cleanup.ts";

/** A user of the server, without permissions at first. */
export interface ApiAccount {
  readonly token: string;
  /** Replaces the permissions by these verbs, such as `list` and `watch`, for one resource in the namespace. */
  grant(plural: string, verbs: readonly string[]): Promise<void>;
}

/** The interface of the real API server and the stand-in for the shared suites. */
export interface ApiServer {
  readonly name: string;
  readonly port: number;
  /** The authority of the server's certificate, as PEM; undefined without TLS. */
  readonly ca?: string;
  /** Writes with all permissions. */
  readonly writer: ApiWriter;
  readonly adminToken: string;
  /** Creates a namespace that can contain pods. */
  namespace(): Promise<string>;
  account(namespace: string): Promise<ApiAccount>;
  /** Discards the history, so that no watch can continue from an earlier version. */
  compact(): Promise<void>;
}

/** Starts a server for a test file. */
export interface ApiServerSource {
  readonly name: string;
  start(onEnd: Cleanup): Promise<ApiServer>;
}
