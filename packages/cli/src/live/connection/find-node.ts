import { type DiscoveryError, formatEndpoint, isDiscoveryError } from "@rollcall/core";
import { count } from "@rollcall/core/internal";
import type { LiveReport } from "@rollcall/management";
import { sourceAsText } from "../../discover/listing-output.js";
import { openDiscovery } from "../../discover/open-discovery.js";
import { LiveFailure } from "./live-failure.js";
import { ManagementClient } from "./management-client.js";
import { parseManagementUrl } from "./management-url.js";

/** Maximum number of listed nodes that are asked. */
const MAX_ASKED = 20;

export interface Search {
  /** As for `rollcall discover`. */
  readonly where: string;
  /** The port of the management on the listed hosts, and its path if it has one: `8080/cluster`. */
  readonly at: string;
  /** Receives problems that do not end the search. */
  readonly report: (problem: DiscoveryError) => void;
  readonly signal: AbortSignal;
}

/**
 * Finds the management of a node that a discovery lists: the first one that answers.
 *
 * @throws LiveFailure if none does
 */
export async function findNode({ where, at, report, signal }: Search): Promise<URL> {
  const { discovery, source } = await openDiscovery(where);
  try {
    const instances = await discovery.lookup({ report, signal });
    const hosts = [...new Set(instances.map(({ host }) => host))].slice(0, MAX_ASKED);
    const looked = source ? ` ${sourceAsText(source)}` : "";
    if (hosts.length === 0) throw new LiveFailure("no-answer", `${discovery.name} lists no nodes.${looked}`);
    const urls = hosts.map((host) => parseManagementUrl(formatEndpoint({ host, port: 0 }).replace(/0$/, at)));
    return await firstToAnswer(urls, signal).catch(({ errors }: AggregateError) => {
      signal.throwIfAborted();
      const message = `${discovery.name} lists ${count(instances.length, "node")}, and no management responds there. ${(errors[0] as Error).message} managementServer listens on 127.0.0.1 alone, unless its option host is set.`;
      throw new LiveFailure("no-answer", message);
    });
  } catch (error) {
    throw isDiscoveryError(error) ? new LiveFailure("no-answer", `${error.message} (${error.code})`) : error;
  } finally {
    await discovery[Symbol.asyncDispose]?.();
  }
}

/** Asks without the token, which only a management should see. */
function firstToAnswer(urls: readonly URL[], signal: AbortSignal): Promise<URL> {
  const ask = async (url: URL) => {
    const { status } = await new ManagementClient(url, { token: undefined, signal }).get<LiveReport>("live");
    if (status !== "live") throw new LiveFailure("refused", `The cluster has removed the node at ${url.host}.`);
    return url;
  };
  return Promise.any(urls.map(ask));
}
