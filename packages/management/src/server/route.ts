import type { ClusterSystem } from "@rollcall/cluster";
import { enumerate } from "@rollcall/core/internal";
import type { Access } from "../access/access.js";
import type { Readiness } from "../health/readiness.js";
import type { ManagementAnswer, ManagementRequest, StreamClient } from "../http/exchange.js";
import { ManagementError } from "../management-error.js";
import type { ClusterMetrics } from "../metrics/index.js";
import type { ClusterNodes } from "../nodes/cluster-nodes.js";
import type { ScrapeTargets } from "../nodes/scrape-targets.js";
import type { RouteReport } from "../reports.js";
import type { CompleteOptions } from "./options.js";

/** What the routes of one handler use. */
export interface RouteContext {
  readonly system: ClusterSystem;
  readonly options: CompleteOptions;
  readonly readiness: Readiness;
  readonly metrics: ClusterMetrics;
  readonly nodes: ClusterNodes;
  readonly targets: ScrapeTargets;
  /** Whether the client may read more than the answers that all clients get. */
  isTrusted(request: ManagementRequest): Promise<boolean>;
  /** @throws ManagementError `TOO_MANY_STREAMS` */
  events(): (client: StreamClient) => Promise<void>;
}

/**
 * A report, which is sent as JSON without credentials, or a body of another type. `verbatim` has further fields of the
 * report: data of the application that a client with the full token has asked for.
 */
export type Result = Partial<Pick<ManagementAnswer, "status" | "headers">> &
  ({ readonly report: object; readonly verbatim?: object } | Pick<ManagementAnswer, "body">);

/** A route with another method than GET needs the full token, and each request to it is logged. */
export type Route = RouteReport & {
  /** @param note adds details to the line in the log, such as what is changed */
  run(context: RouteContext, request: ManagementRequest, note: (details: object) => void): Result | Promise<Result>;
} & (
    | { readonly method: "GET"; readonly access: Exclude<Access, "change"> }
    | { readonly method: "POST"; readonly access: "change" }
  );

/** @param example has all fields that are allowed. @throws ManagementError `INVALID_REQUEST` or `TOO_LARGE` */
export async function readBody<Name extends string>(
  request: ManagementRequest,
  example: Readonly<Partial<Record<Name, unknown>>>,
): Promise<Readonly<Partial<Record<Name, unknown>>>> {
  const given = await request.body();
  const wanted = `send JSON such as ${JSON.stringify(example)}, with the header "Content-Type: application/json"`;
  let body = given;
  try {
    if (typeof given === "string") body = given.trim() === "" ? {} : JSON.parse(given);
  } catch {
    throw new ManagementError("INVALID_REQUEST", `The body is not JSON: ${wanted}.`);
  }
  if (body === null || typeof body !== "object" || Array.isArray(body))
    throw new ManagementError("INVALID_REQUEST", `The body is no object: ${wanted}.`);
  // Otherwise a wrong name would let this node leave instead of another one.
  if (Object.keys(body).some((name) => !Object.hasOwn(example, name)))
    throw new ManagementError(
      "INVALID_REQUEST",
      `The body has other fields than ${enumerate(Object.keys(example))}: ${wanted}.`,
    );
  return body as Partial<Record<Name, unknown>>;
}
