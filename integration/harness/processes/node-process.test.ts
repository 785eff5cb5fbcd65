import { expect, it } from "vitest";
import type { ExampleEvent, ExampleHandlers } from "./programs/example.ts";
import { startProgram } from "./start-program.ts";

const PROGRAM = `${import.meta.dirname}/programs/example.ts`;
const start = () => startProgram<ExampleEvent, ExampleHandlers>(PROGRAM, { setup: { name: "Ada" }, serves: true });

it("a wait that runs out of time is a WaitTimeoutError with the output", async () => {
  const program = start();
  expect(await program.nextEvent("greeting")).toEqual({ kind: "greeting", name: "Ada" });
  const timeout = { name: "WaitTimeoutError", message: expect.stringContaining("Ada") };
  await expect(program.nextEvent("greeting", () => true, 1)).rejects.toMatchObject(timeout);
});

it("a request fails with the error of the program, and without a timeout if the process ends", async () => {
  const program = start();
  await expect(program.ask("fail")).rejects.toThrow("out of stock");
  await expect(program.ask("exit")).rejects.toMatchObject({ name: "Error", message: expect.stringContaining("ended") });
  expect(program.exit).toEqual({ code: 3, signal: null });
});

it("a line that a kill has cut off is output, but no event", async () => {
  const program = start();
  await program.ask("print", '{"kind":"gree');
  await program.kill();
  expect(program.lines.at(-1)).toBe('{"kind":"gree');
  expect(program.events("greeting")).toHaveLength(1);
});
