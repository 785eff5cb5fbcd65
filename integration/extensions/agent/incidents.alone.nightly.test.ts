/** Prints the figures of "Tasks" in docs/reference/measurements.md. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { postgres } from "../../adapters/postgres/programs.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { addressOf, findFaultyNetworks, Site } from "../../harness/network/site.ts";
import type { Child } from "../../harness/processes/child.ts";
import { now } from "../../harness/processes/protocol.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { type Postgres, PostgresServer } from "../../harness/servers/postgres.ts";
import { until } from "../../harness/until.ts";
import type { UsersEvent } from "./programs/users.ts";

const CHATS = 200;
const MACHINES = [1, 2, 3];
/** The machine of the database, the model and the users. */
const OUTSIDE = 4;
const OUTAGE_MS = 10_000;
const WAITED_MS = 2_000;
const LOGS = join(REPOSITORY, ".cache/results/agent");

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

it.skipIf(!namespaces || !postgres)(
  "200 chats get each answer whole and each refund once, through a deploy, a restart of the database and a crash",
  { timeout: 900_000 },
  async () => {
    const site = await Site.create(OUTSIDE, onTestFinished);
    const host = addressOf(OUTSIDE);
    const access = join(temporaryFolder("agent", onTestFinished), "pg_hba.conf");
    writeFileSync(access, "host all all samenet scram-sha-256\n");
    const settings = { listen_addresses: host, hba_file: access };
    await using database = await PostgresServer.start(
      postgres as Postgres,
      settings,
      undefined,
      site.machine(OUTSIDE).prefix,
    );
    const users = startProgram<UsersEvent>(join(import.meta.dirname, "programs/users.ts"), {
      ...site.machine(OUTSIDE).processOptions,
      setup: { chats: CHATS, host, urls: MACHINES.map((machine) => `http://${addressOf(machine)}:3001`) },
    });
    const { env } = await users.firstEvent("ready");
    const nodes = new Map<number, Child>();
    mkdirSync(LOGS, { recursive: true });
    const start = async (machine: number) => {
      const node = startProgram(join(REPOSITORY, "examples/agent/dist/main.js"), {
        ...site.machine(machine).processOptions,
        env: { ...env, DATABASE_URL: database.url().replace("127.0.0.1", host), HTTP_HOST: addressOf(machine) },
      });
      onTestFinished(() => writeFileSync(join(LOGS, `${machine}-${node.pid}.log`), node.stderr));
      nodes.set(machine, node);
      await node.nextLine();
    };
    /** A phase lasts until each chat has an answer that it has asked for after the incident. */
    const phase = async (name: string, incident: () => unknown) => {
      const from = now();
      await incident();
      const over = now();
      const served = () =>
        new Set(users.events("answered").flatMap(({ askedAt, chat }) => (askedAt > over ? chat : []))).size;
      await until(
        () => served() === CHATS,
        () => `${name}: only ${served()} chats go on. ${users.stderr}`,
        120_000,
      );
      const isInPhase = ({ at }: { at: number }) => at >= from;
      const waits = users
        .events("first-word")
        .filter(isInPhase)
        .map(({ waitedMs }) => waitedMs);
      const figures = {
        incidentMs: Math.round(over - from),
        answers: waits.length,
        waited: waits.filter((waitedMs) => waitedMs > WAITED_MS).length,
        longestWaitMs: Math.round(Math.max(...waits)),
        beganAgain: users.events("began-again").filter(isInPhase).length,
        tools: users.events("paid").filter(isInPhase).length,
        toolsAgain: users.events("tool-again").filter(isInPhase).length,
      };
      process.stdout.write(`${name}: ${JSON.stringify(figures)}\n`);
      return figures;
    };

    await Promise.all(MACHINES.map(start));
    await phase("no incident", () => users.signal("SIGUSR2"));
    const deploy = await phase("deploy", async () => {
      for (const machine of MACHINES) {
        expect.soft(await nodes.get(machine)?.kill("SIGTERM")).toMatchObject({ code: 0 });
        await start(machine);
      }
    });
    const restart = await phase("restart of the database", async () => {
      await database.stopImmediately();
      await pause(OUTAGE_MS);
      await database.start();
    });
    const crash = await phase("kill -9", async () => {
      const refunds = () => users.events("payer").filter(({ what }) => what === addressOf(1)).length;
      const before = refunds();
      await until(() => refunds() > before, "the process is in the middle of a refund");
      await nodes.get(1)?.kill();
      await start(1);
    });
    expect(await users.kill("SIGTERM")).toMatchObject({ code: 0 });

    const listed = (kind: "wrong" | "paid" | "approved") =>
      users
        .events(kind)
        .map(({ what }) => what)
        .sort();
    expect(listed("wrong")).toEqual([]);
    expect(listed("paid")).toEqual(listed("approved"));
    // A shard whose chats never pause together stays until the grace period cuts their answers.
    expect(deploy.beganAgain + deploy.toolsAgain).toBeLessThan(CHATS / 20);
    expect(restart).toMatchObject({ beganAgain: 0, toolsAgain: 0 });
    expect(crash.toolsAgain).toBeGreaterThan(0);
    expect(crash.beganAgain).toBeGreaterThan(0);
  },
);
