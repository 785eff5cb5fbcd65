import { clusterReportOf } from "../findings/seen-by.js";
import { silentIdsOf } from "../findings/silence.js";
import type { ManagementRequest } from "../http/exchange.js";
import { pageAnswer } from "../http/page-answer.js";
import { ManagementError } from "../management-error.js";
import { findingMetrics } from "../metrics/finding-metrics.js";
import { requireMember } from "../nodes/find-member.js";
import { membersReport } from "../nodes/members-report.js";
import type { DownReport, LeaveReport, RoutesReport } from "../reports.js";
import { CALL_ROUTE } from "./call-route.js";
import { ENTITY_ROUTES } from "./entity-routes.js";
import { type Result, type Route, readBody } from "./route.js";

const NAMED_NODE = { node: "10.0.0.7:7337" };

const ROUTES: readonly Route[] = [
  {
    method: "GET",
    path: "/",
    answers: "a page about the cluster for browsers, and this list for others",
    access: "all",
    run: (_, request) => (request.headers.accept?.includes("text/html") ? page(request) : { report: listRoutes() }),
  },
  {
    method: "GET",
    path: "/live",
    answers: "200, or 503 if the process has to be restarted",
    access: "all",
    run({ readiness }) {
      const report = readiness.live();
      return { status: report.status === "live" ? 200 : 503, report };
    },
  },
  {
    method: "GET",
    path: "/ready",
    answers: "200 if this node can take requests, 503 and the reason if not",
    access: "all",
    async run(context, request) {
      const report = await context.readiness.ready(await context.isTrusted(request));
      return { status: report.ready ? 200 : 503, report };
    },
  },
  {
    method: "GET",
    path: "/members",
    answers: "the members as this node sees them",
    access: "read",
    run: ({ system }) => ({ report: membersReport(system) }),
  },
  {
    method: "GET",
    path: "/explain",
    answers: "the state of this node with reasons, or of ?node=host:port",
    access: "read",
    async run({ nodes, system }, { query }) {
      const named = query.get("node");
      return { report: named === null ? system.cluster.explain() : await nodes.explain(requireMember(system, named)) };
    },
  },
  {
    method: "GET",
    path: "/nodes",
    answers: "what each member says of itself; with ?keys=true, also the keys that stand out",
    access: "read",
    async run({ nodes }, { query }) {
      const [report, keys] = await Promise.all([nodes.all(), query.get("keys") === "true" && nodes.keys()]);
      return { report: keys === false ? report : { ...report, keys } };
    },
  },
  {
    method: "GET",
    path: "/events",
    answers: "a snapshot and then each change, as server-sent events",
    access: "read",
    // Without the second header, nginx holds events back until its buffer is full.
    // The third header tells `gracefulShutdown` not to wait for the end of this stream.
    run: (context) => ({
      headers: { "content-type": "text/event-stream", "x-accel-buffering": "no", "x-rollcall-subscription": "1" },
      body: context.events(),
    }),
  },
  {
    method: "GET",
    path: "/metrics",
    answers: "metrics for Prometheus",
    access: "read",
    run: async ({ metrics }) => ({ headers: { "content-type": metrics.contentType }, body: await metrics.text() }),
  },
  {
    method: "GET",
    path: "/metrics/findings",
    answers: "the codes of what is wrong in the whole cluster, for Prometheus",
    access: "read",
    async run({ nodes, system }) {
      const registry = findingMetrics(system.cluster.self.system, clusterReportOf(await nodes.all()));
      return { headers: { "content-type": registry.contentType }, body: await registry.metrics() };
    },
  },
  {
    method: "GET",
    path: "/targets",
    answers: "the members as targets for Prometheus' http_sd_configs",
    access: "read",
    run: async ({ targets }, request) => ({ report: await targets.list(request) }),
  },
  {
    method: "POST",
    path: "/leave",
    answers: 'lets this node leave gracefully, or { "node": "host:port" }',
    access: "change",
    async run({ nodes, system }, request, note) {
      const { node } = await readBody(request, NAMED_NODE);
      const member = requireMember(system, node === undefined ? system.cluster.self.toString() : node);
      const report: LeaveReport = { node: member.node.toString() };
      note(report);
      await nodes.leave(member);
      return { status: 202, report };
    },
  },
  {
    method: "POST",
    path: "/down",
    answers: 'removes { "node": "host:port" }, which cannot be undone; a reachable member only with ?force=true',
    access: "change",
    async run({ system }, request, note) {
      const { node } = await readBody(request, NAMED_NODE);
      const member = requireMember(system, node);
      const isForced = request.query.get("force") === "true";
      const isSilent = silentIdsOf(system.cluster.explain()).includes(member.node.id);
      if (!isForced && !isSilent && member.reachability === "reachable" && member.status !== "down") {
        const message = `${member.node.address} is reachable. POST /leave lets it finish its calls. To remove it at once, use POST /down?force=true.`;
        throw new ManagementError("NODE_REACHABLE", message);
      }
      const report: DownReport = { node: member.node.toString(), downed: system.cluster.down(member) };
      note(report);
      return { report };
    },
  },
  ...ENTITY_ROUTES,
  CALL_ROUTE,
];

/** @throws ManagementError `NOT_FOUND` or `METHOD_NOT_ALLOWED` */
export function findRoute({ method, path }: ManagementRequest): Route {
  const routes = routesAt(path);
  if (routes.length === 0) {
    const all = ROUTES.map((route) => `${route.method} ${route.path}`).join(", ");
    throw new ManagementError("NOT_FOUND", `There is no such route. There are ${all}.`);
  }
  const route = routes.find((each) => each.method === (method === "HEAD" ? "GET" : method));
  if (route !== undefined) return route;
  const allow = routes.map((each) => (each.method === "GET" ? "GET, HEAD" : each.method)).join(", ");
  throw new ManagementError("METHOD_NOT_ALLOWED", `This route is for ${allow}.`, { allow });
}

/**
 * Whether a middleware answers a request. If it was mounted without a prefix, all paths but those of the routes are the
 * application's.
 */
export function isOurs({ fullPath, path }: ManagementRequest): boolean {
  return routesAt(path).length > 0 || (path !== "" && path !== fullPath);
}

function routesAt(path: string): readonly Route[] {
  return ROUTES.filter((route) => route.path === path || `${route.path}/` === path);
}

function listRoutes(): RoutesReport {
  return { routes: ROUTES.map(({ method, path, answers }) => ({ method, path, answers })) };
}

/** The page finds the other routes relative to its own address, which therefore has to end with a slash. */
function page({ fullPath }: ManagementRequest): Result {
  if (fullPath.endsWith("/")) return pageAnswer();
  const last = fullPath.slice(fullPath.lastIndexOf("/") + 1);
  return { status: 308, headers: { location: `./${last}/` }, body: "" };
}
