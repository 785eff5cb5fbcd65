import { setTimeout as pause } from "node:timers/promises";
import { request } from "undici";
import { assert, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { findTraefik, startTraefik } from "../../harness/servers/http/traefik.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { consul } from "./program.ts";

const traefik = await findServer("traefik", findTraefik);

it.skipIf(!consul || !traefik)(
  "Traefik stops calling the server of a node when its drain begins, and fails no request",
  { timeout: 120_000 },
  async () => {
    assert(consul && traefik);
    await using registry = await ConsulServer.start(consul);
    await using proxy = await startTraefik(traefik, registry.url);
    const program = `${import.meta.dirname}/../programs/announced-node.ts`;
    const start = (name: string) => startProgram(program, { args: [name], env: { CONSUL_HTTP_ADDR: registry.url } });
    const [, leaving] = [start("staying"), start("leaving")];
    const call = async () => {
      const { body, statusCode } = await request(proxy.url, { headers: { host: "carts" } });
      return `${statusCode} ${await body.text()}`;
    };
    const reached = async () => [...new Set([await call(), await call(), await call()])].sort();
    await expect.poll(reached, { timeout: IN_TIME_MS }).toEqual(["200 leaving", "200 staying"]);

    leaving.signal("SIGTERM");
    const responses: string[] = [];
    for (; leaving.exit === undefined; await pause(10)) responses.push(await call());
    for (let more = 0; more < 50; more++) responses.push(await call());
    console.log(`Traefik: ${responses.filter((each) => !each.startsWith("200")).length} of ${responses.length} failed`);
    expect(responses.filter((each) => !each.startsWith("200"))).toEqual([]);
    // Without the notice, every second request would go to the leaving node.
    expect(responses.filter((each) => each === "200 leaving").length).toBeLessThan(responses.length / 3);
  },
);
