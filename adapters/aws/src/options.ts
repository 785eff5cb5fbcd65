import {
  ADAPTER_RULES,
  type AdapterOptions,
  isText,
  millisecondsRule,
  type OptionRule,
  type OptionRules,
  optionRule,
  readOptions,
  refuseWithClient,
  tlsRule,
} from "@rollcall/core/adapter";

/** A client of the AWS SDK v3. The type names no package of the SDK, because each of them is optional. */
export interface AwsClient {
  send(command: never, options: never): Promise<unknown>;
}

/** An access key. */
export interface AwsCredentials {
  /** The id of the key. */
  readonly accessKeyId: string;
  /** The secret of the key. */
  readonly secretAccessKey: string;
  /** The token of temporary credentials. Default: none. */
  readonly sessionToken?: string;
  /**
   * Time at which temporary credentials expire. The SDK calls the function `credentials` again shortly before it.
   * Default: none.
   */
  readonly expiration?: Date;
}

/** Options of all discoveries for AWS. */
export interface AwsOptions extends AdapterOptions {
  /**
   * The AWS region, such as `eu-west-1`. Default: the region in `AWS_REGION` or the profile, or else the region of this
   * ECS task.
   */
  readonly region?: string | undefined;
  /**
   * The endpoint of the API, such as that of an emulator. Default: `AWS_ENDPOINT_URL`, or else the endpoint of the
   * region.
   */
  readonly url?: string | undefined;
  /**
   * Access key that signs the requests, or a function that returns one. The adapter calls the function again when the
   * credentials expire or are refused. Default: the credentials that the SDK finds, such as the role of the task or
   * instance.
   */
  readonly credentials?: AwsCredentials | (() => AwsCredentials | PromiseLike<AwsCredentials>) | undefined;
  /**
   * Your own client of the SDK, such as one for a proxy or a private CA. It replaces `region`, `url` and `credentials`.
   * The discovery does not destroy it. Default: the discovery creates a client.
   */
  readonly client?: AwsClient | undefined;
  /**
   * A fixed time between a response and the next request, in milliseconds. Without this option, the time grows with the
   * number of nodes, so that they stay within the rate limit of the account. Default: 5,000 in a small cluster, and up
   * to 5 minutes in a large one.
   */
  readonly pollMs?: number | undefined;
  /** Timeout of a lookup with all its requests, in milliseconds. Default 20,000. */
  readonly timeoutMs?: number | undefined;
}

/** Options of `ecsDiscovery`. */
export interface EcsDiscoveryOptions extends AwsOptions {
  /** The name or ARN of the ECS cluster whose tasks are listed. Default: the cluster of this task. */
  readonly cluster?: string | undefined;
  /** Lists the tasks of these ECS services. Default: none. */
  readonly service?: string | readonly string[] | undefined;
  /**
   * Lists the tasks of these families of task definitions, whether or not a service has started them. Default: the
   * family of this task, unless `service` is set.
   */
  readonly family?: string | readonly string[] | undefined;
  /** The container port on which the nodes listen. Default 7337. */
  readonly port?: number | undefined;
  /**
   * Your own `EC2Client`, which finds the addresses of tasks in the network modes bridge and host. Set it only together
   * with `client`. Default: none.
   */
  readonly ec2Client?: AwsClient | undefined;
}

/** Options of `ec2Discovery`. */
export interface Ec2DiscoveryOptions extends AwsOptions {
  /**
   * Lists only the instances that have all these tags. A list allows several values, and `*` and `?` are wildcards. Set
   * `tags`, `filters` or both. Default: none.
   */
  readonly tags?: Readonly<Record<string, string | readonly string[]>> | undefined;
  /**
   * Lists only the instances that match all these filters of `DescribeInstances`, such as `vpc-id`. Values are written
   * as in `tags`. `instance-state-name` is `pending` or `running` unless you set it. Default: none.
   */
  readonly filters?: Readonly<Record<string, string | readonly string[]>> | undefined;
  /** The port on which the nodes listen. Default 7337. */
  readonly port?: number | undefined;
}

/** Options of `cloudMapDiscovery`. */
export interface CloudMapDiscoveryOptions extends AwsOptions {
  /** The Cloud Map namespace of the services. Give its `HttpName`, which is usually its name. */
  readonly namespace: string;
  /** Lists the instances of these Cloud Map services. */
  readonly service: string | readonly string[];
  /**
   * The port on which all nodes listen. It replaces the registered port. Default: each instance's `AWS_INSTANCE_PORT`,
   * or else `defaultPort`.
   */
  readonly port?: number | undefined;
  /** The port of instances without `AWS_INSTANCE_PORT`. Default 7337. */
  readonly defaultPort?: number | undefined;
}

/** The defaults of all discoveries for AWS. */
export const AWS_DEFAULTS = Object.freeze({ timeoutMs: 20_000 });

/** The default of `settings.node.port`. */
export const NODE_PORT = 7337;

export const listOf = (names: string | readonly string[] = []): string[] => [...new Set([names].flat())];

const isNames = (value: unknown) => [value].flat().length > 0 && [value].flat().every(isText);
const NAMES: OptionRule = { what: "a name, or a list of names that is not empty", holds: isNames };
const CLIENT: OptionRule = {
  what: "a client of the AWS SDK v3",
  holds: (value) => typeof Object(value).send === "function",
  isSecret: true,
};

const SHARED = {
  ...ADAPTER_RULES,
  region: optionRule.text,
  url: {
    what: "a URL that begins with http:// or https://, without a user",
    holds: (url: unknown) => isText(url) && /^https?:\/\/[^@]+$/i.test(url) && URL.canParse(url),
    isSecret: true,
  },
  credentials: tlsRule("an object with accessKeyId and secretAccessKey, or a function that returns one"),
  client: CLIENT,
  port: optionRule.port,
  pollMs: millisecondsRule(10),
  timeoutMs: millisecondsRule(1),
};

export const ECS_RULES: OptionRules<EcsDiscoveryOptions> = {
  ...SHARED,
  cluster: optionRule.text,
  service: NAMES,
  family: NAMES,
  ec2Client: CLIENT,
};

const selector = (kind: string, example: string): OptionRule => ({
  what: `an object with at least one ${kind}, whose values are strings or lists and not empty, such as ${example}`,
  holds: (given) =>
    typeof given === "object" &&
    !Array.isArray(given) &&
    Object.keys(given ?? {}).length > 0 &&
    Object.values(given ?? {}).every(isNames),
});

export const EC2_RULES: OptionRules<Ec2DiscoveryOptions> = {
  ...SHARED,
  tags: selector("tag", '{ cluster: "orders" }'),
  filters: selector("filter", '{ "vpc-id": "vpc-0a1b2c3d" }'),
};

export const CLOUD_MAP_RULES: OptionRules<CloudMapDiscoveryOptions> = {
  ...SHARED,
  namespace: { ...optionRule.text, isRequired: true },
  defaultPort: optionRule.port,
  service: { ...NAMES, isRequired: true },
};

export type Complete<Options extends AwsOptions> = Options & { readonly timeoutMs: number };

/** @throws DiscoveryError `INVALID_OPTION` */
export function readAwsOptions<Options extends AwsOptions>(
  owner: string,
  given: Options,
  rules: OptionRules<Options>,
): Complete<Options> {
  const options = readOptions(owner, given, rules, AWS_DEFAULTS as Partial<Options>) as Complete<Options>;
  refuseWithClient<AwsOptions>(owner, options, ["region", "url", "credentials"]);
  return options;
}
