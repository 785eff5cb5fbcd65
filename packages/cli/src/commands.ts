import type { ListedCommand } from "./command-line/command.js";
import type { LiveName } from "./live/live-commands.js";
import type { StoreName } from "./store/store-commands.js";

const live = (name: LiveName) => async () => (await import("./live/live-commands.js")).liveCommand(name);
const store = (name: StoreName) => async () => (await import("./store/store-commands.js")).STORE_COMMANDS[name];

/** All commands, in the order of the help. A run loads only its own command, because loading takes most of its time. */
export const COMMANDS: readonly ListedCommand[] = [
  {
    name: "demo",
    summary: "Start processes on this machine that find each other and form a cluster.",
    load: async () => (await import("./demo/demo-command.js")).demoCommand,
  },
  {
    name: "discover",
    summary: "Show which nodes a registry lists, or register one.",
    load: async () => (await import("./discover/discover-command.js")).discoverCommand,
  },
  { name: "members", summary: "List the members of a running cluster, and check it.", load: live("members") },
  { name: "explain", summary: "Say what is wrong with a running node, and what to do.", load: live("explain") },
  { name: "events", summary: "Follow the changes of a running cluster.", load: live("events") },
  { name: "top", summary: "Watch load and calls of all nodes.", load: live("top") },
  { name: "keys", summary: "List the busiest, slowest, largest and failing keys.", load: live("keys") },
  { name: "entity", summary: "Look at one entity, or repair it.", load: live("entity") },
  { name: "call", summary: "Call a method of an entity.", load: live("call") },
  { name: "leave", summary: "Let a node leave its cluster gracefully.", load: live("leave") },
  { name: "down", summary: "Remove a node that does not respond from its cluster.", load: live("down") },
  { name: "store export", summary: "Write the states and alarms of a system as JSON Lines.", load: store("export") },
  { name: "store import", summary: "Write an export to a store.", load: store("import") },
  { name: "store rename", summary: "Move the states and alarms of a type to a new name.", load: store("rename") },
  {
    name: "certs",
    summary: "Create a certificate authority and node certificates for trying out TLS.",
    load: async () => (await import("./certs/certs-command.js")).certsCommand,
  },
];
