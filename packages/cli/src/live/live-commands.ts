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

export type LiveName = keyof typeof OWN_OPTIONS;

/** What differs between the commands. Each loads its code on demand. */
interface Definition extends Omit<Command, "options" | "run"> {
  readonly load: () => Promise<LiveWork>;
}

const DEFINITIONS: Readonly<Record<LiveName, Definition>> = {
  members: {
    description: `Prints the members as one node sees them. It reports the same problems as
rollcall explain. With --wait, the exit code depends on the members alone.

  rollcall members --url 10.0.0.5
  rollcall members --wait 3 --timeout 120

${EXIT_CODES}`,
    load: async () => (await import("./run-members.js")).showMembers,
  },
  explain: {
    description: `Prints what is wrong from the view of a node, the most important first. [node]
is another member, as host:port.

${EXIT_CODES}`,
    argument: "node",
    isArgumentOptional: true,
    load: async () => (await import("./run-explain.js")).explain,
  },
  events: {
    description: `Prints each change as it comes, until Ctrl-C. Connects again if the node is
restarted.

Exit codes: 0 after Ctrl-C, 2 invalid arguments, 3 no node responded at first.`,
    load: async () => (await import("./run-events.js")).follow,
  },
  top: {
    description: `Shows the nodes with their load, and the methods that are called most, until q
or Ctrl-C. Prints them once if the output is no terminal.

${EXIT_CODES}`,
    load: async () => (await import("./run-top.js")).top,
  },
  keys: {
    description: `Prints up to ten keys of each kind for each type of entities, or for [type].
Calls and times are those of this minute and the one before.

${EXIT_CODES}`,
    argument: "type",
    isArgumentOptional: true,
    load: async () => (await import("./run-keys.js")).keys,
  },
  entity: {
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
  call: {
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
  leave: {
    description: `The node finishes its calls, hands over its singletons, and ends. [node] is
another member, as host:port. Returns when the node has left. Needs the token.

Exit codes: 0 it has left, 1 it has not, 2 invalid arguments, 3 no node
responded.`,
    argument: "node",
    isArgumentOptional: true,
    load: async () => (await import("./run-removal.js")).leave,
  },
  down: {
    description: `The other members give the node up: its calls fail, and its singletons start
elsewhere. This cannot be undone; the process has to be restarted. Needs the
token. A reachable member is refused without --force: use rollcall leave.

Exit codes: 0 it is down, 1 it is no member or is reachable, 2 invalid
arguments, 3 no node responded.`,
    argument: "node",
    load: async () => (await import("./run-removal.js")).down,
  },
};

/** A command for a live node. */
export function liveCommand(name: LiveName): Command {
  const { load, ...definition } = DEFINITIONS[name];
  return {
    ...definition,
    options: { ...OWN_OPTIONS[name], ...LIVE_OPTIONS },
    run: async (values, terminal) => (await import("./live-session.js")).runLive(name, await load(), values, terminal),
  };
}
