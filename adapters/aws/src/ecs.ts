import type { Task } from "@aws-sdk/client-ecs";
import { type AddressHints, type DefinedDiscovery, requireOption, type ServiceInstance } from "@rollcall/core";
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

/** The address of a running task does not change, so each one is described once. */
class EcsTasks implements Source {
  readonly #name: string;
  readonly #options: Complete<EcsDiscoveryOptions>;
  readonly #ecs: Api<typeof import("@aws-sdk/client-ecs")>;
  readonly #ec2: Ec2Api;
  /** The running tasks, by ARN. */
  readonly #running = new Map<string, Task>();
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
    const port = this.#options.port ?? this.#options.defaultPort ?? NODE_PORT;
    const cluster = this.#options.cluster ?? (await this.#ownTask("cluster", call)).Cluster;
    const { arns, requests, unknown } = await this.#list(cluster, call);
    const known = [...arns].flatMap((arn) => this.#running.get(arn) ?? []);
    const fresh = [...arns].filter((arn) => !this.#running.has(arn));
    const tasks = [...known, ...(await this.#describe(cluster, fresh, call))];
    const hosts = await this.#hostsOf(cluster, tasks, call);
    keepOnly(this.#running, arns);
    keepOnly(this.#hosts, new Set(hosts.keys()));

    const instances = tasks.flatMap((task): ServiceInstance[] => {
      const own = interfaceAddress(task);
      const host = own ?? hosts.get(String(task.containerInstanceArn));
      const mapped = own === undefined ? boundPort(task, port) : port;
      if (host === undefined || (mapped === undefined && task.lastStatus !== "RUNNING")) return [];
      const { taskArn = "", availabilityZone: zone } = task;
      const metadata = { ready: String(task.lastStatus === "RUNNING"), ...(zone && { zone }) };
      // Core reports a running task without the mapping as a malformed record.
      return [{ id: taskArn.replace(/.*\//, ""), host, port: mapped ?? 0, metadata }];
    });
    if (instances.length > 0 && instances.every((instance) => instance.port === 0))
      throw this.#unmapped("no task", port);
    return { instances, requests, unknown };
  }

  ownAddress(port: number, call: Call): Promise<AddressHints> {
    return taskAddress(this.#name, call.signal, async (container, isHostMode) => {
      const { Cluster, TaskARN } = await this.#ownTask("cluster", call);
      const [task] = await this.#describe(Cluster, [TaskARN], call);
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

  /** Leaves out tasks that are stopping, and those that the API does not know yet or any more. */
  async #describe(cluster: string, arns: readonly string[], call: Call): Promise<Task[]> {
    const found: Task[] = [];
    for (const tasks of batchesOf(arns)) {
      const page = await this.#ecs.send(
        "DescribeTasks",
        "tasks",
        call,
        (sdk) => new sdk.DescribeTasksCommand({ cluster, tasks }),
      );
      for (const task of page?.tasks ?? []) {
        if (task.desiredStatus === "STOPPED") continue;
        found.push(task);
        const isPlaced = hasInterface(task) ? interfaceAddress(task) : task.containerInstanceArn;
        if (task.lastStatus === "RUNNING" && isPlaced) this.#running.set(String(task.taskArn), task);
      }
    }
    return found;
  }

  /** The addresses of the container instances of tasks without an interface of their own, by ARN. */
  async #hostsOf(cluster: string, tasks: readonly Task[], call: Call): Promise<Map<string, string>> {
    const arns = new Set(tasks.flatMap((task) => (hasInterface(task) ? [] : (task.containerInstanceArn ?? []))));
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
      const Values = described.flatMap(({ ec2InstanceId }) => ec2InstanceId ?? []);
      if (Values.length === 0) continue;
      // With `InstanceIds` instead of a filter, one id that no longer exists would fail the request.
      const { machines } = await describeMachines(this.#ec2, [{ Name: "instance-id", Values }], call);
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
