import type { Task } from "@aws-sdk/client-ecs";
import { type AddressHints, type DefinedDiscovery, type InstanceLike, unreadable } from "@rollcall/core";
import { requireOption } from "@rollcall/core/adapter";
import { Api, type Call } from "./api.js";
import { failure } from "./failures.js";
import { describeMachines, type Ec2Api } from "./machines.js";
import { type Complete, ECS_RULES, type EcsDiscoveryOptions, listOf, NODE_PORT, readAwsOptions } from "./options.js";
import { batchesOf, type Found, polling, type Source } from "./polling.js";
import { EC2, ECS } from "./sdk.js";
import { mappedPort, ownTask, type TaskMetadata, taskAddress } from "./task-metadata.js";

/**
 * Lists the tasks of ECS services or families. It needs `@aws-sdk/client-ecs`, in the network modes bridge and host also
 * `@aws-sdk/client-ec2`, and cannot announce.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option
 */
export function ecsDiscovery(given: EcsDiscoveryOptions = {}): DefinedDiscovery {
  const options = readAwsOptions("ecsDiscovery", given, ECS_RULES);
  const { client, cluster, ec2Client, family, service } = options;
  requireOption("ecsDiscovery", "ec2Client", !ec2Client || !!client, "left out, or given together with client");
  const names = [...listOf(service), ...listOf(family)].join() || "own family";
  const name = `ecs(${cluster === undefined ? "" : `${cluster}/`}${names})`;
  return polling(name, options, new EcsTasks(name, options));
}

/** Each lookup describes all tasks, because their health changes. Each container instance is described once. */
class EcsTasks implements Source {
  readonly #name: string;
  readonly #options: Complete<EcsDiscoveryOptions>;
  readonly #ecs: Api<typeof import("@aws-sdk/client-ecs")>;
  readonly #ec2: Ec2Api;
  /** The ARNs of the tasks of the last lookup. */
  #known: readonly string[] = [];
  /** The addresses of container instances, by ARN. */
  readonly #hosts = new Map<string, string>();
  #own: TaskMetadata | undefined;

  constructor(name: string, options: Complete<EcsDiscoveryOptions>) {
    this.#name = name;
    this.#options = options;
    this.#ecs = new Api(name, ECS, options);
    this.#ec2 = new Api(name, EC2, { ...options, client: options.ec2Client });
  }

  async find(call: Call): Promise<Found> {
    const port = this.#options.port ?? NODE_PORT;
    const cluster = this.#options.cluster ?? (await this.#ownTask("cluster", call)).Cluster;
    const { arns, requests, unknown } = await this.#list(cluster, call);
    // ListTasks drops a task when it is told to stop, but it can run for minutes after that.
    const described = await this.#describe(cluster, new Set([...arns, ...this.#known]), call);
    const tasks = described.filter((task) => arns.has(String(task.taskArn)) || isStopping(task));
    const hosts = await this.#hostsOf(cluster, tasks, call);
    this.#known = tasks.map(({ taskArn }) => String(taskArn));
    keepOnly(this.#hosts, new Set(hosts.keys()));

    const instances: InstanceLike[] = [];
    let unmapped = 0;
    for (const task of tasks) {
      const id = String(task.taskArn).replace(/^.*\//, "");
      const own = interfaceAddress(task);
      const host = own ?? hosts.get(String(task.containerInstanceArn));
      const mapped = own === undefined ? boundPort(task, port) : port;
      if (host !== undefined && mapped !== undefined) {
        instances.push({ id, host, port: mapped, metadata: metadataOf(task) });
      } else if (isRunning(task)) {
        if (host !== undefined) unmapped++;
        const why = host === undefined ? whyNoAddress(task) : `does not map TCP port ${port}. Add it to portMappings.`;
        instances.push(unreadable(`task ${id} ${why}`));
      }
    }
    if (unmapped > 0 && unmapped === instances.length) throw this.#unmapped("no task", port);
    return { instances, requests: requests + batchesOf(arns).length, unknown };
  }

  describeQuery(): string {
    const { cluster = this.#own?.Cluster, port = NODE_PORT, service } = this.#options;
    const { family = service ? undefined : this.#own?.Family } = this.#options;
    const owners = [
      ...listOf(service).map((name) => `the service ${name}`),
      ...listOf(family).map((name) => `the family ${name}`),
    ];
    const tasks = `the tasks of ${owners.join(" and ") || "its own family"}`;
    const place = cluster === undefined ? "its own cluster" : `the cluster ${cluster}`;
    return `Amazon ECS ${this.#ecs.describeDestination()} for ${tasks} in ${place}, with the port ${port}`;
  }

  ownAddress(port: number, call: Call): Promise<AddressHints> {
    return taskAddress(this.#name, call.signal, async (container, isHostMode) => {
      const { Cluster, TaskARN } = await this.#ownTask("cluster", call);
      const [task] = await this.#describe(Cluster, [TaskARN], call);
      if (task && isExternal(task)) throw failure(this.#name, "MISCONFIGURED", `this task ${whyNoAddress(task)}`);
      const [host] = (await this.#hostsOf(Cluster, task ? [task] : [], call)).values();
      if (!task || !host) throw failure(this.#name, "UNAVAILABLE", `the API has no instance for ${TaskARN} yet.`);
      // The agent knows the mapping before the API does.
      const mapped = isHostMode ? port : (mappedPort(container.Ports, port) ?? boundPort(task, port));
      if (mapped === undefined) throw this.#unmapped("no container of this task", port);
      return { host, port: mapped };
    });
  }

  dispose(): void {
    this.#ecs.dispose();
    this.#ec2.dispose();
  }

  #unmapped(subject: string, port: number): Error {
    return failure(this.#name, "MISCONFIGURED", `${subject} maps TCP port ${port}. Add it to portMappings.`, true);
  }

  async #ownTask(instead: string, { signal }: Call): Promise<TaskMetadata> {
    this.#own ??= await ownTask(this.#name, signal);
    if (this.#own !== undefined) return this.#own;
    throw failure(this.#name, "MISCONFIGURED", `this process is not in an ECS task. Set ${instead}.`);
  }

  async #list(cluster: string, call: Call) {
    const { service, family } = this.#options;
    const families = family ?? (service ? [] : (await this.#ownTask("service or family", call)).Family);
    const filters: { serviceName?: string; family?: string }[] = [
      ...listOf(service).map((serviceName) => ({ serviceName })),
      ...listOf(families).map((family) => ({ family })),
    ];
    const found = { arns: new Set<string>(), requests: 0, unknown: [] as string[] };
    for (const filter of filters) {
      let nextToken: string | undefined;
      do {
        const input = { ...filter, cluster, desiredStatus: "RUNNING" as const, nextToken };
        const page = await this.#ecs.send("ListTasks", "taskArns", call, (sdk) => new sdk.ListTasksCommand(input));
        if (page === undefined) found.unknown.push(String(filter.serviceName));
        for (const arn of page?.taskArns ?? []) found.arns.add(arn);
        nextToken = page?.nextToken as string | undefined;
        found.requests++;
      } while (nextToken);
    }
    return found;
  }

  /** Leaves out tasks whose containers have ended, and those that the API does not know yet or any more. */
  async #describe(cluster: string, arns: Iterable<string>, call: Call): Promise<Task[]> {
    const found: Task[] = [];
    for (const tasks of batchesOf(arns)) {
      const page = await this.#ecs.send(
        "DescribeTasks",
        "tasks",
        call,
        (sdk) => new sdk.DescribeTasksCommand({ cluster, tasks }),
      );
      found.push(...(page?.tasks ?? []).filter(({ lastStatus = "" }) => !ENDED.includes(lastStatus)));
    }
    return found;
  }

  /** The addresses of the container instances of tasks without an interface of their own, by ARN. */
  async #hostsOf(cluster: string, tasks: readonly Task[], call: Call): Promise<Map<string, string>> {
    const onEc2 = tasks.filter((task) => !hasInterface(task) && !isExternal(task));
    const arns = new Set(onEc2.flatMap(({ containerInstanceArn }) => containerInstanceArn ?? []));
    const hosts = new Map([...this.#hosts].filter(([arn]) => arns.has(arn)));
    for (const containerInstances of batchesOf([...arns].filter((arn) => !hosts.has(arn)))) {
      if (this.#options.client && !this.#options.ec2Client) {
        throw failure(this.#name, "MISCONFIGURED", "a task has no network interface of its own. Set ec2Client.");
      }
      const page = await this.#ecs.send(
        "DescribeContainerInstances",
        "containerInstances",
        call,
        (sdk) => new sdk.DescribeContainerInstancesCommand({ cluster, containerInstances }),
      );
      const described = page?.containerInstances ?? [];
      const ids = described.flatMap(({ ec2InstanceId }) => ec2InstanceId ?? []);
      if (ids.length === 0) continue;
      // With `InstanceIds` instead of a filter, one id that no longer exists would fail the request.
      const { machines } = await describeMachines(this.#ec2, { "instance-id": ids }, call);
      for (const { containerInstanceArn = "", ec2InstanceId } of described) {
        const host = machines.find(({ id }) => id === ec2InstanceId)?.host;
        if (host === undefined) continue;
        hosts.set(containerInstanceArn, host);
        this.#hosts.set(containerInstanceArn, host);
      }
    }
    return hosts;
  }
}

const ENDED = ["DEPROVISIONING", "STOPPED", "DELETED"];
const isStopping = (task: Task) => task.desiredStatus === "STOPPED";
const isRunning = (task: Task) => task.lastStatus === "RUNNING" && !isStopping(task);
const isExternal = (task: Task) => task.launchType === "EXTERNAL";

function metadataOf(task: Task): Record<string, string> {
  const { availabilityZone: zone, healthStatus } = task;
  // UNKNOWN is also the health of a task without a health check.
  return { ready: String(isRunning(task) && healthStatus !== "UNHEALTHY"), ...(zone && { zone }) };
}

function whyNoAddress(task: Task): string {
  if (isExternal(task)) return "runs on ECS Anywhere, where the API knows no address. Use another discovery.";
  if (hasInterface(task) || !task.containerInstanceArn) return "has no address.";
  return "runs on an instance that EC2 does not list with a private address.";
}

/** Service Connect and volumes are attachments, too. */
const interfaceOf = ({ attachments }: Task) => attachments?.find(({ type }) => type === "ElasticNetworkInterface");
const hasInterface = (task: Task) => interfaceOf(task) !== undefined;

function interfaceAddress(task: Task): string | undefined {
  const detail = (key: string) => interfaceOf(task)?.details?.find(({ name }) => name === key)?.value;
  const ofContainers = task.containers?.flatMap(({ networkInterfaces = [] }) => networkInterfaces)[0];
  return detail("privateIPv4Address") || ofContainers?.privateIpv4Address || ofContainers?.ipv6Address;
}

function boundPort({ containers = [] }: Task, port: number): number | undefined {
  const bindings = containers.flatMap(({ networkBindings = [] }) => networkBindings);
  for (const { containerPort, containerPortRange = "", hostPort, hostPortRange = "", protocol } of bindings) {
    const [first = 0, last = 0] = containerPortRange.split("-").map(Number);
    if (protocol === "udp") continue;
    if (containerPort === port) return hostPort;
    if (first <= port && port <= last && hostPortRange !== "") return Number.parseInt(hostPortRange, 10) + port - first;
  }
  return undefined;
}

function keepOnly(map: Map<string, unknown>, keys: ReadonlySet<string>): void {
  for (const key of map.keys()) if (!keys.has(key)) map.delete(key);
}
