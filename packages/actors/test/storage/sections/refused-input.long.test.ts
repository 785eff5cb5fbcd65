import { DistributedActor, receptionKey, startTask, withOptions } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { presence, topic } from "@rollcall/topics";
import { describe, expect, it } from "vitest";
import { Box, type Script, type StoredNode, StoredWorld } from "../../support/stored-world.js";

const LARGE = "x".repeat(2_000);

/** Sends a script, and then an ordinary call to the same receiver. @returns what has happened after a minute */
async function sendBeforeAnother(world: StoredWorld, { boxes }: StoredNode, script: Script) {
  const seen = { rejected: [] as unknown[], hasLaterArrived: false };
  world.onSendFailed = (_, { error }) => seen.rejected.push(Object(error).code);
  const later = world.script(() => Object.assign(seen, { hasLaterArrived: true }));
  await world.run(boxes.get("sender"), (storage) => {
    const receiver = storage.send(boxes.get("receiver"));
    receiver.run(world.script(script));
    receiver.run(later);
  });
  await world.clock.advance(60_000);
  return seen;
}

describe("in the receiver of a send", () => {
  it.each<[string, string, (node: StoredNode) => Script]>([
    ["an empty name of an alarm", "INVALID_OPTION", () => (storage, context) => storage.setAlarm("", context.now())],
    ["a time that is no number", "INVALID_OPTION", () => (storage) => storage.setAlarm("a", "soon" as never)],
    ["too long a name of a list", "INVALID_OPTION", () => (storage) => storage.list(LARGE)],
    ["an empty name of a task", "INVALID_OPTION", () => (storage) => startTask(storage, "")],
    ["a name that is no string", "INVALID_OPTION", () => (storage) => storage.set(null as never, 1)],
    ["an empty key", "INVALID_OPTION", (node) => () => node.boxes.get("")],
    [
      "an empty idempotency key",
      "INVALID_OPTION",
      (node) => () => withOptions(node.boxes.get("a"), { idempotencyKey: "" }),
    ],
    ["a reserved topic", "INVALID_OPTION", (node) => () => topic(node.system, "$pattern:")],
    ["an empty name of a presence", "INVALID_OPTION", (node) => () => presence(node.system, "")],
    ["an invalid name of an actor", "INVALID_OPTION", (node) => () => node.system.spawn({ actor: Other, name: "a b" })],
    [
      "an empty key of the receptionist",
      "INVALID_OPTION",
      (node) => () => node.system.receptionist.lookup(receptionKey("")),
    ],
    ["an invalid id", "INVALID_ID", (node) => () => node.system.resolve(Box, "ada")],
    ["a key called __proto__", "NOT_SENDABLE", () => (storage) => storage.set("a", JSON.parse('{"__proto__":1}'))],
    ["a value beyond maxStorageBytes", "TOO_LARGE", () => (storage) => storage.set("a", LARGE)],
    [
      "a send whose arguments just fit",
      "TOO_LARGE",
      (node) => (storage) => storage.send(node.boxes.get("next")).add("x".repeat(980) as never),
    ],
    ["an entry beyond maxStorageBytes", "TOO_LARGE", () => (storage) => storage.list("a").append(LARGE)],
  ])("%s rejects that send alone", async (_, code, scriptFor) => {
    await using world = new StoredWorld({ maxStorageBytes: 1_000 });
    const node = await world.add();
    expect(await sendBeforeAnother(world, node, scriptFor(node))).toEqual({ rejected: [code], hasLaterArrived: true });
  });

  it("a name that an actor on another node refuses rejects the send, too", async () => {
    await using world = new StoredWorld();
    const [other, node] = [await world.add(), await world.add()];
    const asked = withOptions(node.system.resolve(Other, String(other.system.spawn(Other))), { readOnly: true });
    const seen = await sendBeforeAnother(world, node, () => asked.find(""));
    expect(seen).toEqual({ rejected: ["REMOTE_ERROR"], hasLaterArrived: true });
  });

  it("a type that is not hosted yet repeats the send until it is", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    const seen = await sendBeforeAnother(world, node, (_, context) => void context.entity("other", "a"));
    expect(seen).toEqual({ rejected: [], hasLaterArrived: false });
    entities(node.system).host("other", Other);
    await world.clock.advance(120_000);
    expect(seen).toEqual({ rejected: [], hasLaterArrived: true });
  });

  it("a full storage repeats the send until there is room", async () => {
    await using world = new StoredWorld({ maxStorageBytes: 1_000 });
    const node = await world.add();
    const [receiver, half] = [node.boxes.get("receiver"), "x".repeat(600)];
    await world.run(receiver, (storage) => storage.set("old", half));
    const seen = await sendBeforeAnother(world, node, (storage) => storage.set("new", half));
    await world.run(receiver, (storage) => storage.delete("old"));
    await world.clock.advance(120_000);
    expect([seen, world.stored("receiver")]).toEqual([{ rejected: [], hasLaterArrived: true }, { new: half }]);
  });

  it("a value that has outgrown the storage repeats the send, too", async () => {
    await using world = new StoredWorld({ maxStorageBytes: 1_000 });
    const node = await world.add();
    const [receiver, half] = [node.boxes.get("receiver"), "x".repeat(600)];
    const add: Script = (storage) => storage.set("inbox", [...(storage.get<string[]>("inbox") ?? []), half]);
    await world.run(receiver, add);
    const seen = await sendBeforeAnother(world, node, add);
    await world.run(receiver, (storage) => storage.delete("inbox"));
    await world.clock.advance(120_000);
    expect([seen, world.stored("receiver")]).toEqual([{ rejected: [], hasLaterArrived: true }, { inbox: [half] }]);
  });

  it("a refused name is repeated with retrySends, like any unexpected error", async () => {
    await using world = new StoredWorld({ retrySends: true });
    const seen = await sendBeforeAnother(world, await world.add(), (storage) => storage.list(LARGE));
    expect(seen).toEqual({ rejected: [], hasLaterArrived: false });
  });
});

class Other extends DistributedActor.with("find") {
  find(key: string): void {
    this.context.entity("box", key);
  }
}

it("a send is refused when it is made if it is larger than a call can be, and the largest other send arrives", async () => {
  await using world = new StoredWorld(
    {},
    { configure: ({ actors }) => void Object.assign(actors, { maxMessageBytes: 20_000 }) },
  );
  const { boxes } = await world.add();
  const send = (length: number) =>
    world.run(boxes.get("sender"), (storage) => storage.send(boxes.get("receiver")).add("x".repeat(length) as never));
  let length = 20_000;
  while ((await send(length)) === "TOO_LARGE") length--;
  await world.clock.advance(5_000);
  expect(length).toBeGreaterThan(19_800);
  expect(world.stored("receiver")).toEqual({ count: `0${"x".repeat(length)}` });
});
