import { ClusterSystem } from "@rollcall/cluster";
import { consulAdapter } from "@rollcall/consul";
import { discoveryFromUrl } from "@rollcall/core";
import { dnsAdapter } from "@rollcall/dns";
import { etcdAdapter } from "@rollcall/etcd";
import { kubernetesAdapter } from "@rollcall/kubernetes";
import { mdnsAdapter } from "@rollcall/mdns";
import { staticAdapter } from "@rollcall/static";

const adapters = [consulAdapter, dnsAdapter, etcdAdapter, kubernetesAdapter, mdnsAdapter, staticAdapter];
const system = await ClusterSystem.start("orders", (settings) => {
  settings.node.host = "127.0.0.1";
  settings.node.port = Number(process.argv[2]);
  settings.discovery = discoveryFromUrl(process.env.DISCOVERY, adapters);
});
const members = await system.cluster.waitFor({ atLeast: 2 });
console.log(
  members
    .map(({ node, status }) => `${node.address} is ${status}`)
    .sort()
    .join(", "),
);
