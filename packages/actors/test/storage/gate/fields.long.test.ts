import { DistributedActor, type DurableStorage, replaceEntry, startTask, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { type Script, StoredWorld } from "../../support/stored-world.js";

const declined = () => Object.assign(new Error("declined"), { expected: true });
const TOO_LARGE = "x".repeat(20_000_000);

/** A method that writes a value, and then throws. */
const refused: Script = (storage) => {
  storage.set("cents", 1);
  throw declined();
};

function flushed(storage: DurableStorage): Promise<void> {
  storage.set("title", 1);
  return storage.flush();
}

/** One entity, and what each call of its hook has found in the storage. */
async function started(spec: ConstructorParameters<typeof StoredWorld>[0] = {}) {
  const world = new StoredWorld(spec);
  const resets: unknown[] = [];
  world.onWritesUndone = (storage) => void resets.push(storage.get("cents"));
  const { boxes, system } = await world.add();
  const logs = (text: string) => world.logged.filter(({ message }) => String(message).includes(text));
  return Object.assign(world, { box: boxes.get("ada"), boxes, logs, resets, system });
}

describe("onWritesUndone", () => {
  type Write = (storage: DurableStorage, world: Awaited<ReturnType<typeof started>>) => unknown;

  it.for<[string, calls: number, Write]>([
    ["has set a value", 1, (storage) => storage.set("cents", 1)],
    ["has appended to a list", 1, (storage) => storage.list("lines").append(1)],
    ["has tried a value that is too large", 1, (storage) => storage.set("cents", TOO_LARGE)],
    ["has tried an entry that cannot be stored", 1, (storage) => storage.list("lines").append(() => {})],
    ["has tried to replace an entry", 1, (storage) => replaceEntry(storage.list("lines"), 7, 1)],
    ["has tried an alarm in the past", 1, (storage) => storage.setAlarm("soon", 5)],
    ["has tried a task without a name", 1, (storage) => startTask(storage, "")],
    ["has tried a send that is too large", 1, (storage, { box }) => storage.send(box).run(TOO_LARGE as never)],
    [
      "has tried a value, and has flushed another",
      1,
      (storage) => Promise.try(() => storage.set("cents", TOO_LARGE)).catch(() => flushed(storage)),
    ],
    ["has only read", 0, (storage) => storage.get("cents")],
    ["has flushed its write", 0, flushed],
  ])("after the error of a method that %s is called %i times", async ([, calls, write]) => {
    await using world = await started();
    const script = world.script(async (storage) => {
      await write(storage, world);
      throw declined();
    });
    await world.outcome(world.box.run(script));
    await world.outcome(withOptions(world.box, { idempotencyKey: "one" }).run(script));
    expect([world.resets, world.starts]).toEqual([Array(2 * calls).fill(undefined), ["ada"]]);
  });

  it.for([
    ["has written", 2],
    ["has not written", 0],
  ] as const)("after two errors of an alarm that %s is called %i times", async ([, calls]) => {
    await using world = await started({ maxAlarmAttempts: 2 });
    world.onAlarm = (storage) => {
      if (calls > 0) storage.set("cents", 1);
      throw declined();
    };
    await world.run(world.box, (storage, context) => storage.setAlarm("mail", context.now() + 100));
    await world.clock.advance(20_000);
    expect([world.fired.length, world.resets.length]).toEqual([2, calls]);
  });

  it.for(["onActivate", "onStop"] as const)("does not follow an error of %s, which ends the instance", async (hook) => {
    await using world = await started();
    world[hook] = refused;
    await world.run(world.box, (_, context) => void context.stop());
    await world.clock.advance(1_000);
    expect([world.starts.length, world.resets]).toEqual([1, []]);
  });

  it("has ended before a send that waited for the undone one begins in a reentrant actor", async () => {
    await using world = await started({ reentrant: true });
    const events: string[] = [];
    world.onWritesUndone = async () => void events.push(await sleep(world.clock, 100).then(() => "reset"));
    const slowly: Script = (storage, context) => sleep(world.clock, 50).then(() => refused(storage, context));
    const scripts = [world.script(slowly), world.script(() => void events.push("next"))];
    await world.run(world.boxes.get("bob"), (storage) => scripts.map((script) => storage.send(world.box).run(script)));
    await world.clock.advance(1_000);
    expect(events).toEqual(["reset", "next"]);
  });

  it("runs again if a second call of a reentrant actor loses a write while it awaits", async () => {
    await using world = await started({ reentrant: true });
    const ends: number[] = [];
    world.onWritesUndone = async () => void ends.push(await sleep(world.clock, 100).then(() => world.now));
    const late = world.call(world.box, async (storage) => {
      await sleep(world.clock, 50);
      storage.set("cents", TOO_LARGE);
    });
    await world.outcome(Promise.allSettled([late, world.call(world.box, refused)]));
    await world.clock.advance(1_000);
    expect([ends.length, world.starts.length]).toEqual([2, 1]);
  });
});

describe("a copy that loads slowly", () => {
  async function opened(reload: (load: () => Promise<void>) => Promise<void>, kind = "an entity", reentrant = false) {
    const world = await started();
    let starts = 0;
    class Wallet extends DistributedActor.with("pay", "payLater", "leave", { queries: ["cents"] }) {
      #cents = 0;

      override async onStart(): Promise<void> {
        this.#cents = Number.NaN;
        await sleep(world.clock, 50);
        this.#cents = this.context.storage.get<number>("cents") ?? 1_000;
      }

      onActivate(): void {
        starts++;
      }

      override onWritesUndone(): Promise<void> {
        return reload(() => this.onStart());
      }

      override onStop(): void {
        this.pay(0);
      }

      pay(cents: number, isDeclined = false): number {
        this.#cents -= cents;
        this.context.storage.set("cents", this.#cents);
        if (isDeclined) throw declined();
        return this.#cents;
      }

      payLater(): void {
        this.context.clock.schedule(20, () => this.pay(0));
      }

      leave(): void {
        void this.context.stop();
        this.pay(500, true);
      }

      cents(): number {
        return this.#cents;
      }
    }
    const { system } = world;
    const spec = { actor: Wallet, store: world.storeOf(system), hookTimeoutMs: 2_000, reentrant };
    const wallet =
      kind === "an entity" ? entities(system).host("wallet", spec).get("ada") : system.singleton.host("wallet", spec);
    await world.outcome(wallet.pay(100));
    return Object.assign(world, { wallet, instances: () => starts });
  }

  it.for([
    ["an entity", false],
    ["an entity", true],
    ["a singleton", false],
  ] as const)("is whole before the next call and query of %s (reentrant: %s)", async ([kind, reentrant]) => {
    await using world = await opened((load) => load(), kind, reentrant);
    const { wallet } = world;
    const refusal = wallet.pay(500, true).catch((error) => Promise.all([error.remote.message, wallet.cents()]));
    const outcomes = await world.clock.settle(Promise.all([refusal, wallet.pay(0)]));
    expect([...outcomes.flat(), world.instances()]).toEqual(["declined", 900, 900, 1]);
  });

  it("is whole before onStop saves it", async () => {
    await using world = await opened((load) => load());
    await world.outcome(world.wallet.leave());
    await world.clock.advance(1_000);
    expect([await world.outcome(world.wallet.cents()), world.logs("not stored")]).toEqual([900, []]);
  });

  it("is not stored by a timer that writes meanwhile, and the log names the dropped value", async () => {
    await using world = await opened((load) => load());
    await world.outcome(Promise.all([world.wallet.payLater(), world.wallet.pay(500, true)]));
    await world.clock.advance(1_000);
    expect([await world.outcome(world.wallet.cents()), world.instances()]).toEqual([900, 2]);
    expect(world.logs("a write is not stored")).toMatchObject([{ item: 'the value "cents"' }]);
  });

  it.for<[string, () => Promise<void>]>([
    ["has not ended", () => new Promise(() => {})],
    ["has thrown", () => Promise.reject(new Error("a bug"))],
    [
      "has thrown",
      () => {
        throw new Error("a bug");
      },
    ],
  ])("is loaded by a new instance if the hook %s", async ([why, reload]) => {
    await using world = await opened(reload);
    const { wallet } = world;
    const refusal = wallet.pay(500, true).catch((error) => Promise.all([error.remote.message, wallet.cents()]));
    expect(await world.clock.settle(Promise.all([refusal, wallet.pay(0)]))).toEqual([["declined", 900], 900]);
    expect([world.instances(), world.logs(`onWritesUndone ${why}`).length]).toEqual([2, 1]);
  });
});

describe("an onStop that throws after a write", () => {
  const saveAndThrow: Script = (storage) => {
    storage.set("text", "a long letter");
    storage.list("lines").append(1);
    throw new Error("the connection is closed already");
  };

  it("is logged with what was undone, also after an idle stop", async () => {
    await using world = await started({ idleMs: 1_000 });
    world.onStop = saveAndThrow;
    await world.outcome(world.box.add());
    await world.clock.advance(10_000);
    expect(world.logs("onStop")).toMatchObject([{ key: "ada", undone: ['the value "text"', 'the list "lines"'] }]);
  });

  it("counts as a lost state in a leave, unlike one that has written nothing", async () => {
    await using world = await started();
    world.onStop = (storage, context) => {
      if (context.key === "ada") saveAndThrow(storage, context);
      throw new Error("the connection is closed already");
    };
    await world.outcome(Promise.all([world.box.add(), world.boxes.get("bob").add()]));
    await world.clock.settle(world.system.shutdown());
    expect(await world.system.terminated).toMatchObject({ lostStates: 1 });
  });
});

it("the log has the error of an onSendFailed whose write is undone", async () => {
  await using world = await started();
  world.onSendFailed = (storage) => {
    storage.set("cents", 1);
    throw new Error("a bug in the refund");
  };
  await world.run(world.box, (storage) => storage.send(world.boxes.get("bob")).run(world.script(refused)));
  await world.clock.advance(12_000);
  expect(world.logs("a send was rejected")[0]).toMatchObject({ err: { message: "a bug in the refund" } });
});
