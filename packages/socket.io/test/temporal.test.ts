import { Server } from "socket.io";
import { expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { rollcallAdapter } from "../src/index.js";

const at = Temporal.Instant.from("2030-01-02T03:04:05Z");

it.each([
  ["alone", { at, days: new Set([Temporal.PlainDate.from("2030-01-02")]) }],
  ["beside a value that only JSON can hold", { at, days: new Set([Temporal.PlainDate.from("2030-01-02")]), log() {} }],
])("a value of Temporal reaches other servers as the string that a browser gets, %s", async (_, event) => {
  const warnings: string[] = [];
  const warn = (_details: object, message: string) => void warnings.push(message);
  await using world = new Simulation({
    configure: (settings) => Object.assign(settings, { logger: { debug() {}, info() {}, warn, error: warn } }),
  });
  const [a, b] = await world.form(2);
  const [sender, receiver] = [a, b].map((system) => new Server({ adapter: rollcallAdapter(system) }));
  const received: unknown[] = [];
  receiver?.on("booked", (value: unknown) => received.push(value));
  await world.clock.advance(1_000);
  sender?.serverSideEmit("booked", event);
  await world.clock.advance(1_000);
  expect(received).toEqual([{ at: "2030-01-02T03:04:05Z", days: new Set(["2030-01-02"]) }]);
  expect(warnings.filter((message) => message.includes("class"))).toEqual([]);
});
