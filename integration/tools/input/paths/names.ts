/**
 * The kinds of names that a string can be. Each path puts the probe's id under the name, and later expects that id and
 * nothing else there. All names of a run share a world, so two names that Rollcall confuses see each other's ids.
 */
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { ActorCall } from "@rollcall/cluster/actors";
import { codeOf } from "../errors.ts";
import { all, collect, first, fixture, holderOn, holders, ledgers, present, receivers } from "../fixtures.ts";
import { NEIGHBOUR } from "../generate.ts";
import type { Path, Probe } from "../probe.ts";
import { readEntityReport } from "../reports.ts";
import { connect, socketServers } from "../socket-servers.ts";
import type { World } from "../world.ts";

/** Runs a check now, and returns it for after the deploy. */
async function twice(check: () => Promise<void>): Promise<() => Promise<void>> {
  await check();
  return check;
}

const idOf = (probe: Probe) => JSON.stringify(probe.id);
const countOf = (names: readonly unknown[], { name }: Probe) => names.filter((each) => each === name).length;

/** The neighbour's subscriptions and entities, which names of other kinds must not reach either. */
const neighbour = fixture(async (world) => {
  const { entities, presence, system, topic, topicPattern, Holder } = world.caller;
  world.onOwner((node) => node.entities(node.system).host(NEIGHBOUR, { actor: node.Holder }));
  await presence(system, NEIGHBOUR).list();
  return {
    topic: topic(system, `${NEIGHBOUR}.private`),
    matched: await collect(topicPattern(system, `${NEIGHBOUR}*`).subscribe()),
    presence: presence(system, NEIGHBOUR),
    entity: entities(system).proxy(NEIGHBOUR, Holder).get(NEIGHBOUR),
  };
});

const consumers = fixture((world) => {
  world.onOwner(({ system, workers, Worker }) => workers(system).host("consumer", { actor: Worker, store: true }));
  return world.caller.workers(world.caller.system).proxy("consumer", world.caller.Worker);
});

// A listing visits all shards, so each world makes only one.
const ledgerKeys = fixture((world) => all(ledgers(world).keys()));
const consumerKeys = fixture((world) => all(consumers(world).keys()));

/** An id with one letter of its name written in other ways. */
function spellings(id: string): string[] {
  const [start, last] = [id.slice(0, -1), id.slice(-1)];
  const hex = last.charCodeAt(0).toString(16);
  const escapes = ["$", "%"].flatMap((mark) => [mark + hex, mark + hex.toUpperCase()]);
  return [...escapes, last.toUpperCase(), last.toLowerCase(), `${last}$`, `${last}\n`].map((end) => start + end);
}

/** @returns undefined if the id is refused, or if no such actor runs */
async function behind(id: string, { caller }: World): Promise<{ key: string; held: unknown } | undefined> {
  try {
    const holder = caller.system.resolve(caller.Holder, id);
    return { key: await holder.key(), held: await holder.held() };
  } catch (error) {
    if (["INVALID_ID", "UNKNOWN_ACTOR", "UNKNOWN_METHOD"].includes(codeOf(error) ?? "")) return undefined;
    throw error;
  }
}

export const NAME_PATHS = {
  async "the key of an entity"(probe, world) {
    const entity = await probe.enter(() => holders(world).get(probe.name));
    probe.same("what a new entity holds", await probe.enter(() => entity.held()), undefined);
    await entity.take(probe.id);
    return twice(async () => {
      await probe.arrives("the key", () => entity.key());
      probe.same("the state", await entity.held(), probe.id);
    });
  },

  async "the key of a stored entity"(probe, world) {
    await probe.enter(() => ledgers(world).get(probe.name).set("id", idOf(probe)));
    await readEntityReport(world, "ledger", probe.name);
    return async () => {
      probe.same("the value", await ledgers(world).get(probe.name).get("id"), probe.id);
      probe.same("the count among the keys", countOf(await ledgerKeys(world), probe), 1);
    };
  },

  async "the type of an entity"(probe, world) {
    const { entities, system, Ledger } = world.caller;
    await probe.enter(() =>
      world.onOwner((node) => node.entities(node.system).host(probe.name, { actor: node.Ledger, store: true })),
    );
    const entity = entities(system).proxy(probe.name, Ledger).get("key");
    await entity.set("id", idOf(probe));
    await readEntityReport(world, probe.name, "key");
    return twice(async () => probe.same("the value", await entity.get("id"), probe.id));
  },

  async "the name of a singleton"(probe, world) {
    await probe.enter(() =>
      world.onOwner(({ system, Ledger }) => system.singleton.host(probe.name, { actor: Ledger, store: true })),
    );
    const singleton = world.caller.system.singleton.proxy(probe.name, world.caller.Ledger);
    await singleton.set("id", idOf(probe));
    return twice(async () => probe.same("the value", await singleton.get("id"), probe.id));
  },

  async "the name of a spawned actor"(probe, world) {
    const { caller, owner } = world;
    const { entity } = await neighbour(world);
    await probe.enter(() => owner.system.spawn({ actor: owner.Holder, name: probe.name }));
    const place = { node: owner.system.cluster.self, name: probe.name };
    const actor = await probe.enter(() => caller.system.resolve(caller.Holder, place));
    await actor.take(probe.id);
    probe.same("what the actor holds", await caller.system.resolve(caller.Holder, String(actor)).held(), probe.id);
    const held = await entity.held();
    // Only an entity that does not run leaves its name free.
    await entity.quit();
    probe.same("what the neighbour's entity holds", held, undefined);
  },

  async "an id for resolve"(probe, world) {
    const { system, Holder } = world.caller;
    for (const id of [probe.name, `${world.owner.system.cluster.self}/${probe.name}`])
      probe.same(`what ${id} leads to`, await behind(id, world), undefined);
    const entity = await probe.enter(() => holders(world).get(probe.name));
    await probe.enter(() => entity.take(probe.id));
    probe.same("what the entity's id leads to", await system.resolve(Holder, String(entity)).held(), probe.id);
  },

  async "the key in another spelling of an id"(probe, world) {
    const entity = await probe.enter(() => holders(world).get(probe.name));
    await probe.enter(() => entity.take(probe.id));
    for (const id of spellings(String(entity))) {
      const found = await behind(id, world);
      if (found?.key === probe.name) probe.same(`the instance behind ${id}`, found.held, probe.id);
    }
  },

  async "the name of a topic"(probe, world) {
    const { caller, owner } = world;
    const { matched, presence, topic } = await neighbour(world);
    const options = { keepLast: true, literal: true };
    const own = await collect(await probe.enter(() => caller.topic(caller.system, probe.name, options).subscribe()));
    const before = matched.length;
    // Many of Rollcall's own messages are arrays that begin with a number or a name.
    const messages = [probe.id, [1, probe.id], [`${NEIGHBOUR}.forged`, probe.id]];
    const published = await probe.enter(() => owner.topic(owner.system, probe.name, options));
    for (const message of messages) await published.publish(message, { confirmed: true });
    await topic.publish("private", { confirmed: true });
    await world.until(() => own.length >= messages.length && matched.length > before);
    const expected = probe.name.startsWith(NEIGHBOUR) ? [...messages, "private"] : ["private"];
    probe.same("what the subscriber gets", own, messages);
    probe.same("what the neighbour's pattern gets", matched.slice(before), expected);
    probe.same("the neighbour's presence", await presence.list(), []);
    return async () => probe.same("what the subscriber has got", own, messages);
  },

  async "the prefix of a pattern"(probe, world) {
    const { caller, owner } = world;
    const name = `${probe.name}|`;
    const published = await probe.enter(() => owner.topic(owner.system, `${name}news`));
    const own = await collect(await probe.enter(() => caller.topicPattern(caller.system, `${name}*`).subscribe()));
    await published.publish(probe.id);
    await world.until(() => own.length > 0);
    return twice(async () => probe.same("what the subscriber gets", own, [probe.id]));
  },

  async "the name of a presence"(probe, world) {
    const { caller } = world;
    await probe.enter(() => caller.presence<null>(caller.system, probe.name).track(probe.id, null));
    return twice(async () => {
      const entries = await probe.enter(() => world.owner.presence(world.owner.system, probe.name).list());
      probe.same(
        "the keys",
        Array.from(entries, ({ key }) => key),
        [probe.id],
      );
    });
  },

  async "a key of a presence"(probe, world) {
    await probe.enter(() => world.caller.presence<string>(world.caller.system, "room").track(probe.name, probe.id));
    return twice(async () => {
      const room = world.owner.presence<string>(world.owner.system, "room");
      await world.until(() => room.has(probe.name));
      probe.same(
        "the entries",
        Array.from(await room.get(probe.name), ({ meta }) => meta),
        [probe.id],
      );
    });
  },

  async "the key of a receptionist and a pool"(probe, world) {
    type Holder = InstanceType<typeof world.caller.Holder>;
    const { receptionKey, system } = world.caller;
    const key = await probe.enter(() => receptionKey<Holder>(probe.name));
    await probe.enter(() =>
      world.onOwner((node) => {
        const holder = node.system.spawn(node.Holder);
        node.system.receptionist.register(node.receptionKey<Holder>(probe.name), holder);
        return holder.take(probe.id);
      }),
    );
    return twice(async () => {
      await world.until(() => system.receptionist.lookup(key).length === 1);
      probe.same("the number of actors", system.receptionist.lookup(key).length, 1);
      probe.same("what the pool's actor holds", await system.pool(key).held(), probe.id);
    });
  },

  async "the name of a job"(probe, world) {
    let runs = 0;
    const job = await probe.enter(() =>
      world.onOwner(({ schedule, system }) =>
        schedule(system, probe.name, "0 8 1 6 *", () => runs++, { store: true, timezone: "UTC" }),
      ),
    );
    await job.runNow();
    await world.until(() => runs > 0);
    return twice(async () => probe.same("the number of runs", runs, 1));
  },

  async "the key of a worker"(probe, world) {
    const workers = consumers(world);
    probe.same("whether the key is new", await probe.enter(() => workers.add(probe.name)), true);
    return async () => {
      await probe.arrives("the key", () => workers.get(probe.name).key());
      probe.same("the count among the keys", countOf(await consumerKeys(world), probe), 1);
    };
  },

  async "the name of a stored value"(probe, world) {
    const ledger = ledgers(world).get("shared");
    probe.same("the value before it is set", await probe.enter(() => ledger.get(probe.name)), undefined);
    await probe.enter(() => ledger.set(probe.name, idOf(probe)));
    await readEntityReport(world, "ledger", "shared");
    return twice(async () => {
      probe.same("the value", await ledger.get(probe.name), probe.id);
      probe.same("the count among the names", countOf(await ledger.names(), probe), 1);
    });
  },

  async "the name of a list"(probe, world) {
    const ledger = ledgers(world).get("shared");
    // The large entry fills a page, which is stored under a key of its own.
    const entries = [probe.id.repeat(5_000), probe.id];
    for (const entry of entries) await probe.enter(() => ledger.append(probe.name, JSON.stringify(entry)));
    await readEntityReport(world, "ledger", "shared");
    return twice(async () => {
      probe.same("the entries", await ledger.entries(probe.name), entries);
      probe.same("the followed entry", await world.inTime(first(ledger.follow(probe.name))), [0, entries[0]]);
      probe.same("the count among the lists", countOf(await ledger.lists(), probe), 1);
    });
  },

  async "the name of an alarm"(probe, world) {
    const ledger = ledgers(world).get("shared");
    await probe.enter(() => ledger.wake(probe.name));
    await readEntityReport(world, "ledger", "shared");
    await world.until(async () => countOf(await ledger.entries("alarms"), probe) > 0);
    return twice(async () => probe.same("the number of runs", countOf(await ledger.entries("alarms"), probe), 1));
  },

  async "the name of a task"(probe, world) {
    const ledger = ledgers(world).get("shared");
    await probe.enter(() => ledger.work(probe.name));
    await world.until(async () => countOf(await ledger.entries("tasks"), probe) > 0);
    return twice(async () => probe.same("the number of runs", countOf(await ledger.entries("tasks"), probe), 1));
  },

  async "the key of the receiver of a send"(probe, world) {
    const type = receivers(world);
    await probe.enter(() => ledgers(world).get("sender").send("receiver", probe.name, "id", idOf(probe)));
    await world.until(async () => (await type.get(probe.name).get("id")) !== undefined);
    return twice(async () => probe.same("the value", await type.get(probe.name).get("id"), probe.id));
  },

  async "a name that the receiver of a send uses"(probe, world) {
    const [sender, receiver] = [ledgers(world).get(probe.id), receivers(world).get(probe.id)];
    await sender.sendWake("receiver", probe.id, probe.name);
    await sender.send("receiver", probe.id, "next", idOf(probe));
    await world.until(async () => (await receiver.get("next")) !== undefined);
    probe.same("the next send", await receiver.get("next"), probe.id);
    const [fired, rejection] = [() => receiver.entries("alarms"), () => sender.get("rejection")];
    await world.until(async () => (await fired()).length > 0 || (await rejection()) !== undefined);
    const code = await rejection();
    if (code !== undefined) await probe.enter(() => Promise.reject({ code }));
    probe.same("the alarms", await fired(), [probe.name]);
  },

  async "an idempotency key"(probe, world) {
    const ledger = ledgers(world).get("shared");
    const before = await ledger.count();
    const count = () => world.caller.withOptions(ledger, { idempotencyKey: probe.name }).count();
    probe.same("the result of the first call", await probe.enter(count), before + 1);
    return twice(async () => probe.same("the result of a repetition", await count(), before + 1));
  },

  async "a name and a string in the context of a call"(probe, world) {
    const holder = holderOn(world.owner, world);
    let handled: unknown;
    const write = (call: unknown) =>
      Object.defineProperty((call as ActorCall).context, probe.name, { value: probe.name, enumerable: true });
    const read = (call: unknown) => {
      handled = Object.entries((call as ActorCall).context);
    };
    subscribe("tracing:rollcall.call:start", write);
    subscribe("tracing:rollcall.handle:start", read);
    try {
      await probe.enter(() => holder.held());
    } finally {
      unsubscribe("tracing:rollcall.call:start", write);
      unsubscribe("tracing:rollcall.handle:start", read);
    }
    probe.same("the context", handled, [[probe.name, probe.name]]);
  },

  async "the name of a field of an error"(probe, world) {
    const holder = holderOn(world.owner, world);
    const error = await holder.fail(probe.name, idOf(probe), false).catch((thrown) => thrown);
    probe.same("the code", error.code, "REMOTE_ERROR");
    // A `RemoteFailure` leaves `__proto__` out, and has its own places for the others.
    if (["__proto__", "name", "message", "stack", "cause"].includes(probe.name)) return;
    await probe.arrives("the field", () => Object.entries(present(error.remote.fields)), [[probe.name, probe.id]]);
  },

  async "the name of a Socket.IO room"(probe, world) {
    const { far, near } = await socketServers(world);
    const { received, socket } = await connect(far);
    await probe.enter(() => near.in(socket.id).socketsJoin(probe.name));
    await probe.enter(() => near.to(probe.name).emit("news", probe.id));
    await world.until(() => received.length > 0);
    const members = await near.in(probe.name).fetchSockets();
    probe.same(
      "the rooms",
      Array.from(members, ({ rooms }) => [...rooms]),
      [[socket.id, probe.name]],
    );
    return twice(async () => probe.same("what the client gets", received, [probe.id]));
  },
} satisfies Record<string, Path>;
