import type { Filter } from "@aws-sdk/client-ec2";
import type { Api, Call } from "./api.js";

// The declarations of the public files must not import this one: the types of the SDK may not be installed.

export type Ec2Api = Api<typeof import("@aws-sdk/client-ec2")>;

interface Machine {
  readonly id: string;
  /** Undefined for a running instance without an address. */
  readonly host: string | undefined;
  readonly zone: string | undefined;
}

/** The instances that match all filters, are not stopping, and do not wait for their address. */
export async function describeMachines(api: Ec2Api, filters: readonly Filter[], call: Call) {
  const Filters = [...filters, { Name: "instance-state-name", Values: ["pending", "running"] }];
  const machines: Machine[] = [];
  let [requests, NextToken]: [number, string | undefined] = [0, undefined];
  do {
    const input = { Filters, MaxResults: 1_000, NextToken };
    const page = await api.send(
      "DescribeInstances",
      "Reservations",
      call,
      (sdk) => new sdk.DescribeInstancesCommand(input),
    );
    for (const instance of page?.Reservations.flatMap(({ Instances = [] }) => Instances) ?? []) {
      const primary = instance.NetworkInterfaces?.find(({ Attachment }) => (Attachment?.DeviceIndex ?? 0) === 0);
      const host = instance.PrivateIpAddress || instance.Ipv6Address || primary?.Ipv6Addresses?.[0]?.Ipv6Address;
      if (!host && instance.State?.Name === "pending") continue;
      machines.push({ id: String(instance.InstanceId), host, zone: instance.Placement?.AvailabilityZone });
    }
    NextToken = page?.NextToken as string | undefined;
    requests++;
  } while (NextToken);
  return { machines, requests };
}
