import { discoveryConformance, faultProxy } from "@rollcall/conformance";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { type ListServer, listRegistries, nginx } from "./registry.ts";

const READS = "the adapter only reads";
let places = 0;

if (nginx === undefined) vitest.it.skip("a list on nginx: discovery conformance");

for (const { create, name, start, without } of nginx ? listRegistries(nginx) : []) {
  const accounts = without?.accounts === undefined;
  const server = (await start({ accounts })) as ListServer;

  discoveryConformance(runner, {
    name,
    has: ["idle", "options", "losses", "rotation"],
    without: {
      announce: READS,
      listsItself: READS,
      forget: READS,
      quietWatch: "the adapter only polls",
      failover: "the adapter has one URL",
      ...(!accounts && { credentials: "the program logs in", rotation: "the program logs in" }),
    },
    settleMs: 30_000,
    quietMs: 300,
    async open() {
      const service = `c${++places}`;
      const door = await faultProxy({ port: server.port });
      const optionsFor = (service: string, secret = server.accounts().full.secret) => ({
        ...server.options(service, { port: door.port, account: { name: "full", secret } }),
        pollMs: 100,
        timeoutMs: 3_000,
      });
      return {
        create: (pass) => create(pass(optionsFor(service))),
        createUnknown: (pass) => create(pass(optionsFor("unknown"))),
        createWithPassword: (pass, password) => create(pass(optionsFor(service, password))),
        createWithRotation(pass, isValid) {
          const account = () => server.accounts()[isValid() ? "full" : "powerless"];
          return create(pass(server.options(service, { port: door.port, account })));
        },
        add: (instance) => server.put(service, [instance]),
        addToOtherService: (instance, rename) => server.put(rename(service), [instance]),
        remove: (instance) => server.remove(service, [instance]),
        addMalformed: () => server.put(service, [{ host: "10.77.99.99", port: 0 }]),
        addDuplicate: (instance) => server.write(service, [...server.entries(service), { ...instance, id: "another" }]),
        reorder: () => server.write(service, server.entries(service).toReversed()),
        door,
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
}
