import { AsyncResource } from "node:async_hooks";
import { startTask, stopTask, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { leaveWithin } from "../../../../cluster/test/sides/leave-within.js";
import { type ChatContext, type ChatScript, chatWorld, tenant } from "../../support/chat-world.js";

const TOKENS = Array.from({ length: 100 }, (_, token) => token);

/** Takes 20 s. */
const onTask: ChatScript["onTask"] = async ({ clock, storage }, { signal }) => {
  for (const token of TOKENS) {
    await sleep(clock, 200, signal);
    if (!signal.aborted) storage.list("tokens").append(token);
  }
};

const refuse = () => {
  throw new Error("refused");
};

describe.each(["fail", "stall"] as const)("when the requests to the store %s", (fault) => {
  it.each([
    [1, 30_000],
    [3, 10_000],
    [3, 30_000],
  ])("a task among %i hosts outlasts %i ms, and its readers catch up", async (hosts, outageMs) => {
    await using world = await chatWorld(hosts, { onTask });
    const { after, chat, clock, read, runs, store } = world;
    const early = read(chat.tokens());
    await after(0, () => chat.ask());
    await clock.advance(1_100);
    store[fault]();
    await clock.advance(3_000);
    const reads = Promise.allSettled([chat.status(), chat.act()]);
    await clock.advance(outageMs - 3_000);
    expect([early, await reads]).toMatchObject([TOKENS.slice(0, 5), [{ status: "rejected" }, { status: "rejected" }]]);
    store.recover();
    await clock.advance(30_000);
    expect([runs, early]).toMatchObject([[{ isAborted: false }], TOKENS]);
  });

  it.each([5_000, 100])("a leaving node waits for the writes of a task that ends %i ms later", async (leftMs) => {
    await using world = await chatWorld(2, { onTask });
    const { after, chat, clock, runs, store } = world;
    await after(0, () => chat.ask());
    await after(1_000, async () => void leaveWithin(world.host(runs[0]?.host ?? 0), 115_000));
    await clock.advance(19_000 - leftMs);
    store[fault]();
    await clock.advance(30_000);
    store.recover();
    expect([await after(30_000, () => chat.status()), runs.length]).toMatchObject([{ tokens: 100 }, 1]);
  });

  it("a task is not dropped for an earlier call that was undone", async () => {
    await using world = await chatWorld(1, {
      onTask: (context, run) => sleep(context.clock, 5_000).then(() => onTask(context, run)),
      act: ({ storage }) => [storage.set("note", "undone"), storage.flush(), refuse()],
    });
    const { after, chat, clock, runs, store } = world;
    await after(0, () => chat.ask());
    await expect(after(1_000, () => chat.act())).rejects.toThrow("refused");
    await after(1_000, async () => store[fault]());
    await clock.advance(30_000);
    expect(runs).toMatchObject([{ isAborted: false }]);
  });

  it("a task's writes are dropped with a call's write that fails", async () => {
    await using world = await chatWorld(1, { onTask, act: ({ storage }) => storage.set("note", "lost") });
    const { after, chat, clock, runs, store } = world;
    await after(0, () => chat.ask());
    await clock.advance(1_100);
    store[fault]();
    await expect(after(fault === "fail" ? 6_000 : 150, () => chat.act())).rejects.toThrow();
    await clock.advance(7_000);
    expect(runs).toMatchObject([{ isAborted: true }]);
    store.recover();
    expect(await after(40_000, () => chat.status())).toMatchObject({ note: undefined, isBusy: false });
  });
});

describe("a task that goes on after its abort", () => {
  const save = ({ storage }: ChatContext) => {
    storage.set("note", "progress");
    storage.list("tokens").append(1);
  };
  const savers: Record<string, (context: ChatContext) => unknown> = {
    "at once": save,
    later: (context) => sleep(context.clock, 1_500).then(() => save(context)),
    "from a timer": (context) => context.clock.schedule(3_000, () => save(context)),
  };
  const saving =
    (when: string): ChatScript["onTask"] =>
    (context, { signal }) =>
      new Promise((resolve) => signal.addEventListener("abort", () => resolve(savers[when]?.(context))));
  const clear = async ({ clock, storage }: ChatContext) => {
    storage.clear();
    await sleep(clock, 500);
  };

  it.each(Object.keys(savers))("writes nothing %s after clear()", async (when) => {
    await using world = await chatWorld(1, { onTask: saving(when), act: clear });
    const { after, chat } = world;
    await after(0, () => chat.ask());
    await after(1_000, () => chat.act());
    expect(await after(5_000, () => chat.status())).toEqual({ note: undefined, tokens: 0, isBusy: false });
    expect(world.logged("writes after its storage was cleared")).toHaveLength(1);
  });

  it("writes nothing from a timer after a clear() that follows its end", async () => {
    await using world = await chatWorld(1, { onTask: saving("from a timer"), act: clear });
    for (const method of ["ask", "stop", "act"] as const) await world.after(1_000, () => world.chat[method]());
    expect(await world.after(5_000, () => world.chat.status())).toMatchObject({ tokens: 0 });
  });

  it.each(["stop", "act"] as const)(
    "saves its progress if %s has only stopped it, or its clear() was undone",
    async (method) => {
      await using world = await chatWorld(1, {
        onTask: saving("later"),
        act: (context) => clear(context).then(refuse),
      });
      const { after, chat } = world;
      await after(0, () => chat.ask());
      await after(1_000, () => Promise.allSettled([chat[method]()]));
      expect(await after(5_000, () => chat.status())).toEqual({
        note: "progress",
        tokens: 1,
        isBusy: method === "act",
      });
    },
  );
});

it.each([1_000, 5_000])(
  "after a clear() at %i ms, a new run can write through a connection of an old run",
  async (atMs) => {
    let connection: AsyncResource | undefined;
    await using world = await chatWorld(1, {
      act: ({ storage }) => storage.clear(),
      async onTask({ clock, storage }) {
        connection ??= new AsyncResource("connection");
        await sleep(clock, 2_000);
        connection.runInAsyncScope(() => storage.list("tokens").append(1));
      },
    });
    await world.after(0, () => world.chat.ask());
    await world.after(atMs, () => world.chat.act());
    await world.after(0, () => world.chat.ask());
    expect(await world.after(10_000, () => world.chat.status())).toMatchObject({ tokens: 1 });
  },
);

it("a task has the context of its call, also after a crash, and a guard of calls does not see the task", async () => {
  const interceptors: ChatScript["interceptors"] = [
    { handle: ({ method }, next) => (method === "onTask" ? refuse() : next()) },
  ];
  await using world = await chatWorld(2, { onTask, interceptors });
  await world.after(0, () => tenant.run("株式会社", () => world.chat.ask()));
  await world.clock.advance(1_000);
  world.kill(world.host(world.runs[0]?.host ?? 0));
  await world.after(60_000, () => world.chat.ask());
  await world.clock.advance(1_000);
  expect(world.runs.map((run) => run.tenant)).toEqual(["株式会社", "株式会社", undefined]);
});

it.each<NonNullable<ChatScript["interceptors"]>[0]>([
  { prepareSend: refuse },
  { prepareSend() {}, handle: ({ method }, next) => (method === "onTask" ? refuse() : next()) },
])("the failing interceptor %# does not keep a task from running", async (interceptor) => {
  await using world = await chatWorld(1, { onTask, interceptors: [interceptor] });
  await world.after(0, () => tenant.run("acme", () => world.chat.ask()));
  await world.clock.advance(1_000);
  expect([world.runs.length, world.logged("without the context of its call").length]).toEqual([1, 1]);
});

it.each([3, 9])(
  "a start during the pause after 3 crashes of %i attempts runs with its own context",
  async (maxAlarmAttempts) => {
    await using world = await chatWorld(5, { maxAlarmAttempts, onTask: () => new Promise(() => {}) });
    await world.after(0, () => tenant.run("ada", () => world.chat.ask()));
    for (const run of [0, 1, 2]) {
      while (world.runs.length === run) await world.clock.advance(1_000);
      world.kill(world.host(world.runs[run]?.host ?? 0));
    }
    await world.after(15_000, () => tenant.run("bob", () => world.chat.ask()));
    await world.clock.advance(5_000);
    expect(world.runs).toHaveLength(3);
    await world.clock.advance(60_000);
    expect(world.runs.map((run) => run.tenant)).toEqual(["ada", "ada", "ada", "bob"]);
  },
);

it("short partitions do not count as crashes of a task", async () => {
  const attempts: number[] = [];
  await using world = await chatWorld(3, {
    async onTask(context, run) {
      attempts.push(run.attempt);
      while (!run.signal.aborted) await onTask(context, run);
    },
  });
  const { clock, leases, network, store } = world;
  await world.after(0, () => world.chat.ask());
  await clock.advance(2_000);
  const owner = world.host(world.runs[0]?.host ?? 0).cluster.self.host;
  const others = world.systems.map(({ cluster }) => cluster.self.host).filter((host) => host !== owner);
  network.partition([owner], others);
  for (const server of [store, leases]) server.cutOff([owner]);
  await clock.advance(6_000);
  network.heal();
  for (const server of [store, leases]) server.recover();
  await clock.advance(8_000);
  expect(attempts).toEqual([1, 1]);
});

describe("onTaskFailed", () => {
  const onTaskFailed = ({ storage }: ChatContext) => storage.list("tokens").append(-1);

  it("follows the last attempt, and is repeated until it returns", async () => {
    let calls = 0;
    await using world = await chatWorld(1, {
      maxAlarmAttempts: 2,
      onTask: refuse,
      onTaskFailed: (context) => [onTaskFailed(context), ++calls < 3 && refuse()],
    });
    await world.after(0, () => world.chat.ask());
    expect(await world.after(60_000, () => world.chat.status())).toMatchObject({ tokens: 1, isBusy: false });
    expect([world.runs.length, calls]).toEqual([2, 3]);
    expect(world.host(0).cluster.explain().actors?.storage?.alarms).toMatchObject([
      { tasks: { running: 0, failed: 2, givenUp: 1 } },
    ]);
  });

  it("follows a last run that has crashed", async () => {
    await using world = await chatWorld(4, { maxAlarmAttempts: 2, onTask: () => new Promise(() => {}), onTaskFailed });
    await world.after(0, () => world.chat.ask());
    for (const run of [0, 1]) {
      await world.clock.advance(30_000);
      world.kill(world.host(world.runs[run]?.host ?? 0));
    }
    expect(await world.after(60_000, () => world.chat.status())).toMatchObject({ tokens: 1, isBusy: false });
    expect(world.runs).toHaveLength(2);
  });

  it("can start the task afresh", async () => {
    let runs = 0;
    await using world = await chatWorld(1, {
      maxAlarmAttempts: 1,
      onTask: () => ++runs < 3 && refuse(),
      onTaskFailed: ({ storage }) => startTask(storage, "answer"),
    });
    await world.after(0, () => world.chat.ask());
    expect([await world.after(5_000, () => world.chat.status()), runs]).toMatchObject([{ isBusy: false }, 3]);
  });
});

describe("a generator that is a query", () => {
  it("opens and follows a list beside a slow method", async () => {
    const act = async ({ clock, storage }: ChatContext) => {
      storage.set("note", "draft");
      await sleep(clock, 30_000).then(refuse);
    };
    await using world = await chatWorld(1, { onTask, act });
    const { after, chat, clock, read } = world;
    await after(0, () => chat.ask());
    const slow = Promise.allSettled([withOptions(chat, { timeoutMs: 60_000 }).act()]);
    await clock.advance(1_000);
    const tokens = read(chat.tokens());
    await clock.advance(20_500);
    expect(tokens).toEqual(TOKENS);
    await after(0, () => slow);
    expect([(await after(2_000, () => chat.status())).note, world.runs.length]).toEqual([undefined, 1]);
  });

  it("cannot write", async () => {
    await using world = await chatWorld(1, { onTask });
    const values = world.read(world.chat.watch(true));
    await world.clock.advance(1_000);
    expect(String(values)).toContain("is a query");
  });
});

it("explain() and inspect() show a running task with its age", async () => {
  await using world = await chatWorld(1, { onTask });
  await world.after(0, () => world.chat.ask());
  const age = expect.closeTo(10_000, -3);
  const { alarms } = await world.after(10_000, () => world.chats.inspect("ada"));
  expect(alarms).toMatchObject([{ task: { name: "answer", runningMs: age } }]);
  expect(world.host(0).cluster.explain().actors?.storage?.alarms).toMatchObject([
    { tasks: { running: 1, oldestKey: "ada", oldestMs: age } },
  ]);
});

it("a run that stops its own task counts as finished, and one that a call stops as aborted", async () => {
  await using world = await chatWorld(1, {
    async onTask(context, run) {
      await onTask(context, run);
      stopTask(context.storage, "answer");
    },
  });
  await world.after(0, () => world.chat.ask());
  await world.after(30_000, () => world.chat.ask());
  await world.after(5_000, () => world.chat.stop());
  await world.clock.advance(1_000);
  expect(world.host(0).cluster.explain().actors?.storage?.alarms).toMatchObject([
    { tasks: { finished: 1, aborted: 1 } },
  ]);
});
