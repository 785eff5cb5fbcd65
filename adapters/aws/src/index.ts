/**
 * Rollcall discovery on AWS: tasks of ECS, tagged instances of EC2, and services of Cloud Map.
 *
 * @packageDocumentation
 */
export { cloudMapDiscovery } from "./cloud-map.js";
export { cloudMapAdapter, ec2Adapter, ecsAdapter } from "./description.js";
export { ec2Discovery } from "./ec2.js";
export { ecsDiscovery } from "./ecs.js";
export {
  AWS_DEFAULTS,
  type AwsClient,
  type AwsCredentials,
  type AwsOptions,
  type CloudMapDiscoveryOptions,
  type Ec2DiscoveryOptions,
  type EcsDiscoveryOptions,
} from "./options.js";
