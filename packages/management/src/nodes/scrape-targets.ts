import { unescape as percentDecoded } from "node:querystring";
import type { ClusterSystem, Member } from "@rollcall/cluster";
import { formatEndpoint } from "@rollcall/core";
import { isPort } from "@rollcall/core/internal";
import type { ManagementRequest } from "../http/exchange.js";
import { ManagementError } from "../management-error.js";
import type { ManagementPlace, TargetGroup } from "../reports.js";
import type { ClusterNodes } from "./cluster-nodes.js";

/** The members as targets in Prometheus' format `http_sd`. */
export class ScrapeTargets {
  readonly #system: ClusterSystem;
  readonly #nodes: ClusterNodes;
  /** What the members have said, by node id. A member that stops responding keeps its target. */
  readonly #places = new Map<string, ManagementPlace | undefined>();

  constructor(system: ClusterSystem, nodes: ClusterNodes) {
    this.#system = system;
    this.#nodes = nodes;
  }

  /** @throws ManagementError `NOT_UP` or `INVALID_REQUEST` */
  async list({ fullPath, localPort, query }: ManagementRequest): Promise<TargetGroup[]> {
    const { membership, situation } = this.#system.cluster;
    // Prometheus keeps its last list after an error, and would drop the members that this node does not know.
    if (situation.code !== "UP") throw new ManagementError("NOT_UP", `Ask another node: ${situation.message}.`);
    const members = [...membership].filter(({ status }) => status !== "down");
    const given = query.get("port");
    if (given !== null) {
      if (!isPort(Number(given))) throw new ManagementError("INVALID_REQUEST", "port has to be from 1 to 65535.");
      return members.map((member) => groupOf(member, Number(given), undefined));
    }
    const ids = new Set(members.map(({ node }) => node.id));
    for (const id of this.#places.keys()) if (!ids.has(id)) this.#places.delete(id);
    const hasManagement = await Promise.all(members.map((member) => this.#learn(member)));
    return members
      .filter((_, at) => hasManagement[at])
      .map((member) => {
        const { path = fullPath.replace(/\/targets\/?$/, ""), port = localPort } =
          this.#places.get(member.node.id) ?? {};
        // Prometheus encodes the path itself.
        if (port !== undefined) return groupOf(member, port, `${percentDecoded(path)}/metrics`);
        const advice = "Add ?port= with the port of the nodes' metrics, or set the option advertisedPort";
        throw new ManagementError("INVALID_REQUEST", `This server does not say at which port it listens. ${advice}.`);
      });
  }

  /** @returns false if the member has nothing to scrape */
  async #learn(member: Member): Promise<boolean> {
    if (this.#places.has(member.node.id)) return true;
    const { error, place } = await this.#nodes.reportOf(member);
    if (error === undefined) this.#places.set(member.node.id, place);
    return error?.code !== "NO_MANAGEMENT" && error?.code !== "NODE_DOWN";
  }
}

/** Prometheus drops labels that begin with two underscores after relabelling, so these start no new series. */
function groupOf({ attributes, node, status }: Member, port: number, path: string | undefined): TargetGroup {
  const { roles = [], version = "", zone = "" } = attributes ?? {};
  return {
    targets: [formatEndpoint({ host: node.host, port })],
    labels: {
      ...(path !== undefined && { __metrics_path__: path }),
      __meta_rollcall_system: node.system,
      __meta_rollcall_address: node.address,
      __meta_rollcall_status: status,
      __meta_rollcall_roles: roles.length === 0 ? "" : `,${roles.join(",")},`,
      __meta_rollcall_zone: zone,
      __meta_rollcall_version: version,
    },
  };
}
