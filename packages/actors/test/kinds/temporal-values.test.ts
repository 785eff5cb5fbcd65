import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { topic } from "@rollcall/topics";
import { expect, it } from "vitest";
import { StoredWorld } from "../support/stored-world.js";

const zoned = Temporal.ZonedDateTime.from("2030-10-27T02:30+01:00[Europe/Berlin]");
const day = zoned.toPlainDate();
const VALUES = [
  zoned,
  zoned.toInstant(),
  zoned.toPlainDateTime(),
  zoned.toPlainTime(),
  day,
  day.toPlainMonthDay(),
  day.toPlainYearMonth(),
  Temporal.Duration.from({ milliseconds: 1_500 }),
];
const show = (values: unknown) => (values as object[]).map((value) => `${value.constructor.name} ${value}`);

class Calendar extends DistributedActor.with("keep", "kept") {
  #values: typeof VALUES = [];

  keep(values: typeof VALUES): void {
    this.#values = values;
  }

  kept(): typeof VALUES {
    return this.#values;
  }

  onPassivate(): typeof VALUES {
    return this.#values;
  }

  onActivate(values: typeof VALUES = []): void {
    this.#values = values;
  }
}

it("the values of Temporal keep their classes as arguments, as a handed-over state and as results", async () => {
  await using world = new StoredWorld();
  const [old, next, caller] = await world.form(3);
  entities(old).host("calendar", Calendar);
  const calendar = entities(caller).proxy("calendar", Calendar).get("ada");
  await world.clock.settle(calendar.keep(VALUES));
  entities(next).host("calendar", Calendar);
  await world.clock.settle(old.shutdown());
  expect(show(await world.clock.settle(calendar.kept()))).toEqual(show(VALUES));
});

it("the values of Temporal keep their classes as messages", async () => {
  await using world = new StoredWorld();
  const [a, b] = await world.form(2);
  const subscription = topic(b, "times").subscribe();
  await world.clock.settle(subscription.ready);
  await world.clock.settle(topic(a, "times").publish(VALUES));
  const { value: event } = await world.clock.settle(subscription[Symbol.asyncIterator]().next());
  expect(show(event.value)).toEqual(show(VALUES));
});

it("the values of Temporal keep their classes in the store", async () => {
  await using world = new StoredWorld();
  const first = await world.add();
  await world.run(first.boxes.get("a"), (storage) => storage.set("values", VALUES));
  await world.clock.settle(first.system.shutdown());
  const { boxes } = await world.add();
  expect(await world.run(boxes.get("a"), (storage) => show(storage.get("values")))).toEqual(show(VALUES));
});

it.each([
  ["an Instant", zoned.toInstant(), 0],
  ["a ZonedDateTime", zoned, 0],
  ["an Instant between two milliseconds, but not before it", zoned.toInstant().add({ nanoseconds: 1 }), 1],
])("an alarm is set for %s", async (_, at, laterMs) => {
  await using world = new StoredWorld();
  const { boxes } = await world.add();
  const stored = await world.run(boxes.get("a"), (storage) => {
    storage.setAlarm("reminder", at);
    return storage.getAlarm("reminder");
  });
  expect(stored).toBe(zoned.epochMilliseconds + laterMs);
});
