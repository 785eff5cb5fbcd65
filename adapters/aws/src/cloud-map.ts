import { type DefinedDiscovery, type InstanceLike, unreadable } from "@rollcall/core";
import { isPort } from "@rollcall/core/adapter";
import { Api } from "./api.js";
import { CLOUD_MAP_RULES, type CloudMapDiscoveryOptions, listOf, NODE_PORT, readAwsOptions } from "./options.js";
import { polling } from "./polling.js";
import { CLOUD_MAP } from "./sdk.js";
import { addressInFile, taskAddress } from "./task-metadata.js";

/** The API has no pages. Its default is 100, and this is its maximum. */
const MAX_RESULTS = 1_000;

/**
 * Lists the instances of services in AWS Cloud Map through its API, also in namespaces without DNS. It needs
 * `@aws-sdk/client-servicediscovery`, and cannot announce.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option
 */
export function cloudMapDiscovery(given: CloudMapDiscoveryOptions): DefinedDiscovery {
  const options = readAwsOptions("cloudMapDiscovery", given, CLOUD_MAP_RULES);
  const services = listOf(options.service);
  const name = `cloudmap(${options.namespace}/${services})`;
  const api = new Api(name, CLOUD_MAP, options);
  return polling(name, options, {
    async find(call) {
      const instances: InstanceLike[] = [];
      const unknown: string[] = [];
      for (const ServiceName of services) {
        // A node may become healthy only after it has joined.
        const input = {
          NamespaceName: options.namespace,
          ServiceName,
          HealthStatus: "ALL",
          MaxResults: MAX_RESULTS,
        } as const;
        const found = await api.send(
          "DiscoverInstances",
          "Instances",
          call,
          (sdk) => new sdk.DiscoverInstancesCommand(input),
        );
        if (found === undefined) unknown.push(ServiceName);
        if (found?.Instances.length === MAX_RESULTS) {
          instances.push(
            unreadable(`${ServiceName} may have more instances than the ${MAX_RESULTS} that the API returns.`),
          );
        }
        for (const summary of found?.Instances ?? []) {
          // An id is unique only within its service.
          const id = services.length > 1 ? `${ServiceName}/${summary.InstanceId}` : String(summary.InstanceId);
          instances.push(toInstance(id, summary, options));
        }
      }
      return { instances, requests: services.length, unknown };
    },
    describeQuery() {
      const { defaultPort = NODE_PORT, namespace, port } = options;
      const instances = `the instances of ${services.join(", ")} in the namespace ${namespace}`;
      const ports = port === undefined ? `the default port ${defaultPort}` : `the port ${port}`;
      return `AWS Cloud Map ${api.describeDestination()} for ${instances}, with ${ports}`;
    },
    ownAddress: (port, { signal }) =>
      taskAddress(name, signal, async (_container, isHostMode) => (isHostMode ? {} : addressInFile(name, port))),
    dispose: () => api.dispose(),
  });
}

/** An instance in the response to `DiscoverInstances`. */
interface Summary {
  readonly InstanceId?: string | undefined;
  readonly HealthStatus?: string | undefined;
  readonly Attributes?: Readonly<Record<string, string>> | undefined;
}

function toInstance(
  id: string,
  { InstanceId, HealthStatus, Attributes = {} }: Summary,
  options: Pick<CloudMapDiscoveryOptions, "defaultPort" | "port">,
): InstanceLike {
  const { AWS_INSTANCE_IPV4, AWS_INSTANCE_IPV6, AWS_INSTANCE_CNAME, AWS_INSTANCE_PORT, AVAILABILITY_ZONE } = Attributes;
  const custom = Object.entries(Attributes).filter(([key]) => !key.startsWith("AWS_"));
  const host = AWS_INSTANCE_IPV4 ?? AWS_INSTANCE_IPV6 ?? AWS_INSTANCE_CNAME;
  const port = options.port ?? Number(AWS_INSTANCE_PORT ?? options.defaultPort ?? NODE_PORT);
  if (host === undefined || !isPort(port)) {
    const what = host === undefined ? "an address, such as AWS_INSTANCE_IPV4" : "a valid port in AWS_INSTANCE_PORT";
    return unreadable(`${InstanceId} has no attribute with ${what}.`);
  }
  const metadata = {
    ...(AVAILABILITY_ZONE && { zone: AVAILABILITY_ZONE }),
    ...Object.fromEntries(custom),
    ...(HealthStatus === "UNHEALTHY" && { ready: "false" }),
  };
  return { id, host, port, metadata };
}
