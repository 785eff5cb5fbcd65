import type { Command, OptionSpecs } from "../command-line/command.js";
import { LIVE_OPTIONS } from "./live-options.js";
import type { LiveWork } from "./live-session.js";

// The texts have at most 80 columns, as the output of the commands.
const EXIT_CODES = `Exit codes: 0 nothing is wrong, 1 something is wrong, 2 invalid arguments,
3 no node responded.`;
const YES = { yes: { type: "boolean", short: "y", help: "Do not ask." } } satisfies OptionSpecs;

/** The options of each command, besides {@link LIVE_OPTIONS}. */
export const OWN_OPTIONS = {
  members: {
    wait: { type: "string", short: "w", value: "N", help: "Wait until N members are up, and all are reachable." },
    timeout: { type: "string", short: "t", value: "SECONDS", help: "How long to wait. Default 60." },
  },
  explain: { all: { type: "boolean", short: "a", help: "Print the whole state, too." } },
  events: {},
  top: { every: { type: "string", short: "n", value: "SECONDS", help: "How often to refresh. Default 2." } },
  keys: {},
  entity: {
    values: { type: "boolean", help: "Print its stored values, if its type exposes them." },
    restart: { type: "boolean", help: "Stop it, so that it is loaded again." },
    "fire-alarm": { type: "string", value: "NAME", help: "Set this alarm to now." },
    "delete-alarm": { type: "string", value: "NAME", help: "Delete this alarm." },
    "deliver-send": { type: "string", value: "ID", help: "Deliver this send now, or again if it was rejected." },
    "drop-send": { type: "string", value: "ID", help: "Delete this send, without onSendFailed." },
    erase: { type: "boolean", help: "Delete its state, lists, alarms and undelivered sends." },
    force: { type: "boolean", help: "Give up a call that does not end within 3 s." },
    escaped: { type: "boolean", help: "Read escapes such as \\u000a in the arguments." },
    ...YES,
  },
  call: {},
  leave: YES,
  down: { ...YES, force: { type: "boolean", help: "Remove it even if it is reachable." } },
} satisfies Readonly<Record<string, OptionSpecs>>;

/** What differs between the commands. Each loads its code on demand. */
const DEFINITIONS: readonly (Pick<
  Command,
  "summary" | "description" | "argument" | "secondArgument" | "thirdArgument" | "lastArgument" | "isArgumentOptional"
> & {
  readonly name: keyof typeof OWN_OPTIONS;
  readonly load: () => Promise<LiveWork>;
})[] = [
  {
    name: "members",
    summary: "List the members of a running cluster, and check it.",
    description: `Prints the members as one node sees them. It reports the same problems as
rollcall explain. With --wait, the exit code depends on the members alone.

  rollcall members --url 10.0.0.5
  rollcall members --wait 3 --timeout 120

${EXIT_CODES}`,
    load: async () => (await import("./run-members.js")).showMembers,
  },
  {
    name: "explain",
    summary: "Say what is wrong with a running node, and what to do.",
    description: `Prints what is wrong from the view of a node, the most important first. [node]
is another member, as host:port.

${EXIT_CODES}`,
    argument: "node",
    isArgumentOptional: true,
    load: async () => (await import("./run-explain.js")).explain,
  },
  {
    name: "events",
    summary: "Follow the changes of a running cluster.",
    description: `Prints each change as it comes, until Ctrl-C. Connects again if the node is
restarted.

Exit codes: 0 after Ctrl-C, 2 invalid arguments, 3 no node responded at first.`,
    load: async () => (await import("./run-events.js")).follow,
  },
  {
    name: "top",
    summary: "Watch load and calls of all nodes.",
    description: `Shows the nodes with their load, and the methods that are called most, until q
or Ctrl-C. Prints them once if the output is no terminal.

${EXIT_CODES}`,
    load: async () => (await import("./run-top.js")).top,
  },
  {
    name: "keys",
    summary: "List the busiest, slowest, largest and failing keys.",
    description: `Prints up to ten keys of each kind for each type of entities, or for [type].
Calls and times are those of this minute and the one before.

${EXIT_CODES}`,
    argument: "type",
    isArgumentOptional: true,
    load: async () => (await import("./run-keys.js")).keys,
  },
  {
    name: "entity",
    summary: "Look at one entity, or repair it.",
    description: `Prints the owner of an entity, its calls, last error, size, sends and alarms,
without starting it. Each repair stops the entity first. Repairs and --values
need the token.

  rollcall entity show premiere
  rollcall entity show premiere --delete-alarm expire

Exit codes: 0 done, 1 there is no such entity, alarm or send, or it has failed,
2 invalid arguments, 3 no node responded.`,
    argument: "type",
    secondArgument: "key",
    load: async () => (await import("./run-entity.js")).entity,
  },
  {
    name: "call",
    summary: "Call a method of an entity.",
    description: `Prints the result as JSON. [arguments] is one JSON array. The program has to
name the method in the option callable of its management. Needs the token.

  rollcall call wallet ada balance
  rollcall call wallet ada add '[500]'

Exit codes: 0 done, 1 the call has failed or is not allowed, 2 invalid
arguments, 3 no node responded. After a timeout, the method may have run.`,
    argument: "type",
    secondArgument: "key",
    thirdArgument: "method",
    lastArgument: "arguments",
    load: async () => (await import("./run-call.js")).call,
  },
  {
    name: "leave",
    summary: "Let a node leave its cluster gracefully.",
    description: `The node finishes its calls, hands over its singletons, and ends. [node] is
another member, as host:port. Returns when the node has left. Needs the token.

Exit codes: 0 it has left, 1 it has not, 2 invalid arguments, 3 no node
responded.`,
    argument: "node",
    isArgumentOptional: true,
    load: async () => (await import("./run-removal.js")).leave,
  },
  {
    name: "down",
    summary: "Remove a node that does not respond from its cluster.",
    description: `The other members give the node up: its calls fail, and its singletons start
elsewhere. This cannot be undone; the process has to be restarted. Needs the
token. A reachable member is refused without --force: use rollcall leave.

Exit codes: 0 it is down, 1 it is no member or is reachable, 2 invalid
arguments, 3 no node responded.`,
    argument: "node",
    load: async () => (await import("./run-removal.js")).down,
  },
];

/** The commands for a live node. */
export const LIVE_COMMANDS: readonly Command[] = DEFINITIONS.map(({ load, ...definition }) => ({
  ...definition,
  options: { ...OWN_OPTIONS[definition.name], ...LIVE_OPTIONS },
  run: async (values, terminal) =>
    (await import("./live-session.js")).runLive(definition.name, await load(), values, terminal),
}));
