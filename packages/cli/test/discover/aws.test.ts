import { expect, it } from "vitest";
import { CLUSTER_ARN } from "../../../../adapters/aws/test/support/account.js";
import { AwsServer } from "../../../../adapters/aws/test/support/aws-server.js";
import { openDiscovery } from "../../src/discover/open-discovery.js";

it.each([
  "ecs:shop/blue,green?",
  `ecs:${CLUSTER_ARN}/green?`,
  "ecs://shop?family=orders&",
  "ec2:aws:autoscaling:groupName=orders,stage=live,stage=canary?",
  "cloudmap:shop.local/orders?",
])("%s lists the nodes of an account", async (where) => {
  await using server = await AwsServer.start();
  const { account, access } = server;
  const address = "10.0.0.7";
  account.run({ id: "a", service: "green", family: "orders", address });
  account.launch({ id: "a", address, tags: { "aws:autoscaling:groupName": "orders", stage: "live" } });
  account.instances.set("a", { service: "orders", InstanceId: "a", Attributes: { AWS_INSTANCE_IPV4: address } });
  const key = "credentials.accessKeyId=fake&credentials.secretAccessKey=fake";
  const { discovery } = await openDiscovery(`${where}url=${access.url}&region=${access.region}&${key}&port=9`);
  expect(await discovery.lookup()).toMatchObject([{ id: "a", host: address, port: 9 }]);
});
