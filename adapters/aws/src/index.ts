/**
 * Rollcall discovery on AWS: tasks of ECS, tagged instances of EC2, and services of Cloud Map.
 *
 * @packageDocumentation
 */
export { cloudMapDiscovery } from "./cloud-map.js";
export { cloudMapAdapter, ec2Adapter, ecsAdapter } from "./description.js";
export { ec2Discovery } from "./ec2.js";
export { ecsDiscovery } from "./ecs.js";
export type {
  AwsClient,
  AwsCredentials,
  AwsOptions,
  CloudMapDiscoveryOptions,
  Ec2DiscoveryOptions,
  EcsDiscoveryOptions,
} from "./options.js";
