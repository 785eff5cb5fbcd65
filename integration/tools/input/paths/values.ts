/** The ways that a value can take. Where users share a list, a topic or a receiver, an ordinary value follows it. */
import { nameOf, shardOf } from "@rollcall/actors/entities/internal";
import { Rejection } from "../actors.ts";
import { collect, first, fixture, holderOn, holders, ledgers, present, receivers } from "../fixtures.ts";
import type { Path } from "../probe.ts";
import { connect, socketServers } from "../socket-servers.ts";
import { holesIn, parseInput } from "../sparse-arrays.ts";
import type { World } from "../world.ts";

/** The next user's value. Its cut emoji makes the encoder look at all that is encoded together with it. */
const NEXT = { text: "thanks \ud83d" };
const NEXT_JSON = JSON.stringify(NEXT);

/** Socket.IO sends JSON, in which `JSON.stringify` writes an infinite number as `null`. */
const finite = (json: string) => json.replaceAll("1e999", "1e99");

const argument =
  (node: "caller" | "owner"): Path =>
  async (probe, world) => {
    const { system, Holder } = world[node];
    // The test reads the instance itself, because a result would be encoded again.
    let taken: unknown;
    class Taker extends Holder {
      override take(value: unknown): void {
        taken = value;
      }
    }
    const taker = world.caller.system.resolve(world.caller.Holder, String(system.spawn(Taker)));
    await probe.arrives("the argument", () => probe.enter(() => taker.take(probe.value)).then(() => taken));
  };

const result =
  (node: "caller" | "owner"): Path =>
  async (probe, world) => {
    const holder = holderOn(world[node], world);
    await holder.put(probe.json);
    await probe.arrives("the result", () => probe.enter(() => holder.held()));
  };

const send =
  (type: "ledger" | "receiver"): Path =>
  async (probe, world) => {
    const sender = ledgers(world).get(probe.id);
    const key = `of-${probe.id}`;
    const receiver = (type === "ledger" ? ledgers : receivers)(world).get(key);
    await probe.enter(() => sender.send(type, key, "value", probe.json));
    await sender.send(type, key, "next", NEXT_JSON);
    await world.until(async () => (await receiver.get("next")) !== undefined);
    probe.same("the next send", await receiver.get("next"), NEXT);
    await probe.arrives("the send", async () => present(await receiver.get("value")));
  };

/** Ordinary keys in turn. All are in one shard, so that their states are handed over together. */
const keysOfOneShard = fixture(function* () {
  for (let at = 0; ; at++) if (shardOf(nameOf("holder", `key-${at}`)) === 0) yield `key-${at}`;
});
const nextKey = (world: World) => keysOfOneShard(world).next().value as string;

export const VALUE_PATHS = {
  "an argument for the same node": argument("caller"),
  "an argument for another node": argument("owner"),
  "a result from the same node": result("caller"),
  "a result from another node": result("owner"),

  async "a value of a stream"(probe, world) {
    const holder = holderOn(world.owner, world);
    await probe.arrives("the value", () => probe.enter(() => world.inTime(first(holder.repeat(probe.json)))));
  },

  async "a field of an error"(probe, world) {
    const error = await holderOn(world.owner, world)
      .fail("detail", probe.json, false)
      .catch((thrown) => thrown);
    probe.same("the message", error.remote?.message, "rejected");
    // `RemoteFailure` says which fields are left out. Towards its 16 kB, a key or value of two characters counts as 8.
    const mayBeLeftOut = probe.depth > 4 || probe.hasProtoKey || probe.json.length + holesIn(probe.json) > 4_000;
    if (mayBeLeftOut && error.remote.fields === undefined) probe.isLost = true;
    else await probe.arrives("the field", () => present(error.remote.fields).detail);
  },

  async "a field of a registered error"(probe, world) {
    const error = await holderOn(world.owner, world)
      .fail("detail", probe.json, true)
      .catch((thrown) => thrown);
    await probe.arrives("the field", async () => {
      if (error instanceof Rejection) return error.detail;
      // `errorType` refuses a field by sending a `REMOTE_ERROR` that says why.
      const isRefusal = error.code === "REMOTE_ERROR" && /has lost its class|too large to be sent/.test(error.message);
      return probe.enter(() => Promise.reject(isRefusal ? { code: "NOT_SENDABLE" } : error));
    });
  },

  async "a message of a topic"(probe, world) {
    const { caller, owner } = world;
    const name = `${probe.id}.news`;
    const subscribers = {
      "the same node": await collect(caller.topic(caller.system, name).subscribe()),
      "another node": await collect(owner.topic(owner.system, name).subscribe()),
      "a pattern": await collect(owner.topicPattern(owner.system, `${probe.id}.*`).subscribe()),
    };
    await probe.enter(() => caller.topic(caller.system, name).publish(probe.value));
    await caller.topic(caller.system, name).publish(NEXT);
    for (const [where, values] of Object.entries(subscribers)) {
      await world.until(() => values.length > 1);
      probe.same(`the next message for ${where}`, values[1], NEXT);
      await probe.arrives(`the message for ${where}`, () => present(values[0]));
    }
  },

  async "the last value of a topic"(probe, world) {
    const { caller, owner } = world;
    await probe.enter(() => owner.topic(owner.system, probe.id, { keepLast: true }).publish(probe.value));
    const late = await collect(caller.topic(caller.system, probe.id, { keepLast: true }).subscribe());
    await world.until(() => late.length > 0);
    await probe.arrives("the last value", () => present(late[0]));
  },

  async "the meta of a presence"(probe, world) {
    const { caller, owner } = world;
    const room = owner.presence<unknown>(owner.system, probe.id);
    const followed = caller.presence<unknown>(caller.system, probe.id);
    // The first entry reaches the caller in a snapshot, and the second one as a change.
    for (const key of ["early", "late"]) {
      await probe.enter(() => room.track(key, probe.value));
      room.track(`after-${key}`, NEXT);
      await world.until(() => followed.has(`after-${key}`));
      probe.same(`the entry after the ${key} one`, (await followed.get(`after-${key}`))[0]?.meta, NEXT);
      await probe.arrives(`the ${key} entry`, async () => present((await followed.get(key))[0]).meta);
    }
  },

  async "an event between Socket.IO servers"(probe, world) {
    const { heard, near } = await socketServers(world);
    const json = finite(probe.json);
    await probe.enter(() => near.serverSideEmit("tell", probe.id, parseInput(json)));
    await world.until(() => heard.has(probe.id));
    // The adapter reports an event that is too large as a loss, because `emit` has no result. A request fails.
    if (probe.isTooSparse && !heard.has(probe.id)) await probe.enter(() => near.serverSideEmitWithAck("ask", json));
    await probe.arrives("the event", () => present(heard.get(probe.id)), parseInput(json));
    await probe.arrives(
      "the response",
      async () => (await near.serverSideEmitWithAck("ask", json))[0],
      parseInput(json),
    );
  },

  async "an event or the data of a Socket.IO client"(probe, world) {
    const { far, near } = await socketServers(world);
    const { received, socket } = await connect(far);
    void socket.join(probe.id);
    const value = (): unknown => parseInput(finite(probe.json));
    // Clients get JSON, in which a hole is `null`.
    const sent = (): unknown => JSON.parse(JSON.stringify(value()));
    socket.data = { value: value() };
    for (const [at, sender] of [near, world.caller.rollcallEmitter(world.caller.system)].entries()) {
      await probe.enter(() => sender.to(probe.id).emit("news", value()));
      await world.until(() => received.length > at);
      // An event that is too large reaches no client. The request below has to fail.
      if (probe.isTooSparse) probe.same("the number of events", received.length, 0);
      else await probe.arrives("the event", () => present(received[at]), sent());
    }
    await probe.arrives(
      "the data",
      async () => {
        const fetch = () => near.in(probe.id).fetchSockets();
        return present((await (probe.isTooSparse ? probe.enter(fetch) : fetch()))[0]).data.value;
      },
      value(),
    );
  },

  async "a stored value"(probe, world) {
    const ledger = ledgers(world).get(probe.id);
    await probe.enter(() => ledger.set("value", probe.json));
    await ledger.set("next", NEXT_JSON);
    const check = async () => {
      probe.same("the next value", await ledger.get("next"), NEXT);
      await probe.arrives("the value", () => ledger.get("value"));
    };
    await check();
    return check;
  },

  async "an entry of a list"(probe, world) {
    const ledger = ledgers(world).get(probe.id);
    await probe.enter(() => ledger.append("history", probe.json));
    await ledger.append("history", NEXT_JSON);
    const follow = async () => {
      const entries: unknown[] = [];
      for await (const [position, entry] of ledger.follow("history")) {
        entries[position] = entry;
        if (position === 1) break;
      }
      return entries;
    };
    const check = async () => {
      const followed = await world.inTime(follow()).catch((cause) => {
        throw new Error(`a follower does not get past the entry: ${cause.code} ${cause.message}`, { cause });
      });
      probe.same("the next entry", followed[1], NEXT);
      await probe.arrives("the followed entry", () => present(followed[0]));
    };
    await check();
    return check;
  },

  "a send within a node": send("ledger"),
  "a send to another node": send("receiver"),

  async "an argument of a call with an idempotency key"(probe, world) {
    const ledger = world.caller.withOptions(ledgers(world).get(probe.id), { idempotencyKey: "request" });
    await probe.arrives("the number of runs", () => probe.enter(() => ledger.count(probe.value)), 1);
    return () => probe.arrives("the number of runs after a repetition", () => ledger.count(probe.value), 1);
  },

  async "the result in a receipt"(probe, world) {
    const ledger = world.caller.withOptions(ledgers(world).get(probe.id), { idempotencyKey: "request" });
    await probe.arrives("the result", () => probe.enter(() => ledger.echo(probe.json)));
    const check = () => probe.arrives("the repeated result", () => ledger.echo(probe.json));
    await check();
    return check;
  },

  async "the state of a singleton"(probe, world) {
    world.onOwner(({ system, Holder }) => system.singleton.host(probe.id, Holder));
    const singleton = world.caller.system.singleton.proxy(probe.id, world.caller.Holder);
    await probe.arrives("the call", () => probe.enter(() => singleton.take(probe.value)).then(() => probe.value));
    return () => probe.arrives("the handed-over state", async () => present(await singleton.held()));
  },

  async "the state of an entity"(probe, world) {
    const [entity, next] = [holders(world).get(nextKey(world)), holders(world).get(nextKey(world))];
    await next.take(NEXT);
    await entity.put(probe.json);
    return async () => {
      probe.same("the state of the next key", await next.held(), NEXT);
      // No caller waits for `onPassivate`, so a state that cannot be sent is lost alone.
      if ((probe.hasProtoKey || probe.isTooSparse) && (await entity.held()) === undefined) probe.isLost = true;
      else await probe.arrives("the handed-over state", async () => present(await entity.held()));
    };
  },
} satisfies Record<string, Path>;
