/** Reads the management, which no user's name or value may break. */
import type { KeysReport, NodesReport } from "@rollcall/management";
import { type Node, TOKEN, type World } from "./world.ts";

/** A comment, or a series with its labels and its value, in the text format of Prometheus. */
const METRIC = /^(#.*|[\w:]+(\{(\w+="([^"\\]|\\.)*",?)*\})? ([-+\d.e]+|[-+]Inf|Na[Nn])|)$/;

/** @throws Error if a report fails, lacks a node, or cannot be parsed */
export async function readReports({ caller, owner }: World): Promise<void> {
  for (const node of [caller, owner]) {
    for (const path of ["/members", "/explain", `/explain?node=${owner.system.cluster.self.address}`])
      JSON.parse(await read(node, path));
    const { nodes }: NodesReport = JSON.parse(await read(node, "/nodes"));
    const failed = nodes.find(({ error }) => error !== undefined);
    if (failed) throw new Error(`/nodes lacks a node: ${failed.error?.message}`);
    const { missing }: KeysReport = JSON.parse(await read(node, "/keys"));
    if (missing.length > 0) throw new Error("/keys lacks a node");
    for (const path of ["/metrics", "/metrics/findings"]) {
      const invalid = (await read(node, path)).split("\n").find((line) => !METRIC.test(line));
      if (invalid !== undefined) throw new Error(`${path} has an invalid line: ${invalid}`);
    }
  }
}

/** @throws Error unless the caller's node can report on this entity */
export async function readEntityReport({ caller }: World, type: string, key: string): Promise<void> {
  // A URL cannot hold a lone surrogate.
  if (key.isWellFormed()) JSON.parse(await read(caller, `/entity?${new URLSearchParams({ type, key })}`));
}

async function read({ management }: Node, path: string): Promise<string> {
  const headers = { authorization: `Bearer ${TOKEN}`, accept: "application/json" };
  const response = await management(new Request(`http://localhost${path}`, { headers }));
  const body = await response.text();
  if (!response.ok) throw new Error(`${path} responds with ${response.status}: ${body}`);
  return body;
}
