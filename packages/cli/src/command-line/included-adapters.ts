/** The adapters that come with the command. `npm run format` writes this file from their manifests. */
export const INCLUDED_ADAPTERS = [
  {
    name: "the adapter aws",
    schemes: ["ecs", "ec2", "cloudmap"],
    load: (): Promise<object> => import("@rollcall/aws"),
  },
  {
    name: "the adapter consul",
    schemes: ["consul"],
    load: (): Promise<object> => import("@rollcall/consul"),
  },
  {
    name: "the adapter dns",
    schemes: ["dns"],
    load: (): Promise<object> => import("@rollcall/dns"),
  },
  {
    name: "the adapter etcd",
    schemes: ["etcd"],
    load: (): Promise<object> => import("@rollcall/etcd"),
  },
  {
    name: "the adapter exec",
    schemes: ["exec"],
    load: (): Promise<object> => import("@rollcall/exec"),
  },
  {
    name: "the adapter http",
    schemes: ["http", "https"],
    load: (): Promise<object> => import("@rollcall/http"),
  },
  {
    name: "the adapter kubernetes",
    schemes: ["k8s", "kubernetes"],
    load: (): Promise<object> => import("@rollcall/kubernetes"),
  },
  {
    name: "the adapter mdns",
    schemes: ["mdns"],
    load: (): Promise<object> => import("@rollcall/mdns"),
  },
  {
    name: "the adapter mongodb",
    schemes: ["mongodb", "mongodb+srv"],
    load: (): Promise<object> => import("@rollcall/mongodb"),
  },
  {
    name: "the adapter mysql",
    schemes: ["mysql", "mysql2", "mariadb"],
    load: (): Promise<object> => import("@rollcall/mysql"),
  },
  {
    name: "the adapter nats",
    schemes: ["nats", "ws", "wss"],
    load: (): Promise<object> => import("@rollcall/nats"),
  },
  {
    name: "the adapter postgres",
    schemes: ["postgres", "postgresql"],
    load: (): Promise<object> => import("@rollcall/postgres"),
  },
  {
    name: "the adapter redis",
    schemes: ["redis", "rediss", "valkey", "valkeys"],
    load: (): Promise<object> => import("@rollcall/redis"),
  },
  {
    name: "the adapter sqlite",
    schemes: ["sqlite"],
    load: (): Promise<object> => import("@rollcall/sqlite"),
  },
  {
    name: "the adapter static",
    schemes: ["static"],
    load: (): Promise<object> => import("@rollcall/static"),
  },
];
