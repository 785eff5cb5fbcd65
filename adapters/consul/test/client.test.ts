import { expect, it } from "vitest";
import { openClient } from "../src/client.js";
import type { CheckedOptions } from "../src/options.js";
import { Servers } from "../src/servers.js";

it.each([
  ["http://me:sesame@agent:8500", "http://agent:8500"],
  ["https://gateway.example/consul@eu", "https://gateway.example/consul@eu"],
  ["http://me:12/sesame@agent", "http://…@agent"],
])("messages name the agent at %s as %s", (url, shown) => {
  const { connections, close } = openClient({ servers: new Servers([url]) } as CheckedOptions);
  close();
  expect(connections[0]?.server).toBe(shown);
});
