import { readFileSync } from "node:fs";
import { type WireType, wireType } from "@rollcall/cluster/actors";
import dayjs from "dayjs";
import { Decimal } from "decimal.js";
import { ObjectId } from "mongodb";
import { describe, expect, it } from "vitest";
import { diagnosedWorld } from "../../support/diagnosed-world.js";

const manual = readFileSync(new URL("../../../../../docs/actors/basics.md", import.meta.url), "utf8");

/** Runs a line of a message as the program would. */
function typeOf(line: string): WireType {
  const scope = { dayjs, Decimal, ObjectId, wireType };
  return new Function(...Object.keys(scope), `return ${line.replace(/ as typeof [\w.]+/, "")}`)(
    ...Object.values(scope),
  );
}

describe.each([
  ["an ObjectId", new ObjectId()],
  ["a URL", new URL("https://example.org/a?b=c#d")],
  ["a Decimal", new Decimal("12345678901234567890.000000001")],
  ["a date of Day.js", dayjs("2030-01-02T03:04:05.678Z")],
])("the refusal of %s", (_, value) => {
  it("names a line of the manual, with which the object is sent and stored", async () => {
    await using refusing = await diagnosedWorld("two nodes");
    const { message } = await refusing.failure(refusing.call(refusing.refs.entity, () => ({ value })));
    const [, line = ""] = /Add (wireType\(.*\)) to settings\.actors\.types/.exec(message) ?? [];
    expect(manual).toContain(`${line},\n`);

    await using world = await diagnosedWorld("two nodes", { types: [typeOf(line)] });
    const arrived = await world.run(world.refs.entity, (storage) => {
      storage.set("value", value);
      return storage.get("value");
    });
    expect(arrived).toBeInstanceOf(value.constructor);
    expect(JSON.stringify(arrived)).toBe(JSON.stringify(value));
  });
});
