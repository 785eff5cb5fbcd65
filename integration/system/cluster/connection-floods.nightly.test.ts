import { connect, type Socket } from "node:net";
import type { Endpoint } from "@rollcall/core";
import { parseEndpoint } from "@rollcall/core/adapter";
import { describe, expect, it, onTestFinished } from "vitest";
import { NodeProcess } from "../../harness/processes/node-process.ts";
import type { FloodedHandlers } from "./programs/flooded-member.ts";
import { frame, offerFrom, QUESTION, WirePeer } from "./support/wire-peer.ts";

/** The number of concurrent sockets of the test, well below the usual limit of a process. */
const AT_ONCE = 400;
/** How much the memory of a member may grow. The data sent to it is several times as large. */
const MAX_GROWTH_BYTES = 160 * 1_024 * 1_024;
/** Long enough for a busy machine. */
const TIMEOUT_MS = 120_000;

type Report = ReturnType<FloodedHandlers["report"]>;

/** A member in a separate process. */
class FloodedMember extends NodeProcess<never, FloodedHandlers> {
  at: Endpoint = { host: "", port: 0 };

  static async start(secret: string | undefined, contacts: readonly FloodedMember[] = []): Promise<FloodedMember> {
    const args = [secret ?? "-", ...contacts.map(({ at }) => `${at.host}:${at.port}`)];
    const program = `${import.meta.dirname}/programs/flooded-member.ts`;
    const member = new FloodedMember(program, { args, serves: true, onEnd: onTestFinished });
    member.at = parseEndpoint(await member.ask("address"));
    return member;
  }
}

/** Two members. The second one has joined the first. */
async function startTwo(secret?: string): Promise<readonly [FloodedMember, FloodedMember]> {
  const first = await FloodedMember.start(secret);
  const second = await FloodedMember.start(secret, [first]);
  await expectUp([first, second]);
  return [first, second];
}

async function expectUp(members: readonly FloodedMember[]): Promise<Report[]> {
  let reports: Report[] = [];
  const look = async () => {
    reports = await Promise.all(members.map((member) => member.ask("report")));
    return reports.map(({ statuses }) => statuses);
  };
  await expect.poll(look).toEqual(members.map(() => members.map(() => "up")));
  return reports;
}

/** Expects the same two members, up and without much more memory, and no pending connection from an unknown peer. */
async function expectUnaffected(
  members: readonly [FloodedMember, FloodedMember],
  before: readonly Report[],
): Promise<Report[]> {
  const after = await expectUp(members);
  for (const [at, { rss }] of after.entries()) {
    expect(rss - (before[at]?.rss ?? 0)).toBeLessThan(MAX_GROWTH_BYTES);
  }
  await expect.poll(async () => (await members[0].ask("report")).held.strangers).toBe(0);
  return after;
}

/** Opens `total` connections, at most {@link AT_ONCE} at a time, and leaves it to the member to close them. */
async function flood(to: Endpoint, total: number, then: (socket: Socket) => void): Promise<void> {
  const open = new Set<Socket>();
  onTestFinished(() => {
    for (const socket of open) socket.destroy();
  });
  let opened = 0;
  await new Promise<void>((resolve) => {
    const next = () => {
      while (open.size < AT_ONCE && opened < total) {
        opened++;
        const socket = connect(to.port, to.host);
        open.add(socket);
        socket.on("error", () => {});
        socket.on("data", () => {});
        socket.once("connect", () => then(socket));
        socket.once("close", () => {
          open.delete(socket);
          if (open.size === 0 && opened === total) resolve();
          else next();
        });
      }
    };
    next();
  });
}

describe("members stay up and keep their size during a flood of", () => {
  it.each([
    ["without a secret", undefined],
    ["with a secret", "known only to the two members"],
  ])(
    "five thousand silent connections, %s",
    async (_, secret) => {
      const members = await startTwo(secret);
      const before = await expectUp(members);
      await flood(members[0].at, 5_000, () => {});
      const [report] = await expectUnaffected(members, before);
      expect(report?.associations.refusedConnections).toBeGreaterThan(0);
      expect(report?.associations.open).toBe(1);
    },
    TIMEOUT_MS,
  );

  it(
    "two thousand connections with 64 KiB of garbage each",
    async () => {
      const members = await startTwo();
      const before = await expectUp(members);
      const garbage = Buffer.alloc(64 * 1_024, "garbage");
      await flood(members[0].at, 2_000, (socket) => socket.write(garbage));
      await expectUnaffected(members, before);
    },
    TIMEOUT_MS,
  );

  it(
    "connections that send a handshake byte by byte",
    async () => {
      const members = await startTwo();
      const before = await expectUp(members);
      const bytes = frame(offerFrom());
      await flood(members[0].at, 300, (socket) => {
        let sent = 0;
        const trickle = setInterval(() => socket.write(bytes.subarray(sent, ++sent)), 50);
        socket.once("close", () => clearInterval(trickle));
      });
      await expectUnaffected(members, before);
    },
    TIMEOUT_MS,
  );

  it(
    "three thousand handshakes with different node ids that never join",
    async () => {
      const members = await startTwo();
      const before = await expectUp(members);
      let name = 0;
      await flood(members[0].at, 3_000, (socket) => {
        const id = (++name).toString(16).padStart(16, "0");
        socket.write(Buffer.concat([frame(offerFrom({ id })), frame({ rollcall: "confirm", use: true })]));
      });
      const [report] = await expectUnaffected(members, before);
      expect(report?.rejections.TOO_MANY_HANDSHAKES).toBeGreaterThan(0);
      await expect
        .poll(async () => (await members[0].ask("report")).held)
        .toMatchObject({ associations: 1, guests: 0 });
    },
    TIMEOUT_MS,
  );

  it(
    "two hundred thousand valid frames from one peer at full speed",
    async () => {
      const members = await startTwo();
      const before = await expectUp(members);
      const questions = Buffer.concat(Array.from({ length: 1_000 }, () => frame(QUESTION)));
      for (let sent = 0; sent < 200_000; sent += 1_000) {
        // A peer that does not become a member is disconnected after two seconds, and connects again.
        const peer = await WirePeer.connect({ cluster: { self: members[0].at } });
        await peer.associate();
        peer.socket.removeAllListeners("data").resume();
        while (sent < 200_000 && !peer.socket.closed && peer.socket.writable) {
          const isRoom = peer.socket.write(questions);
          sent += 1_000;
          if (!isRoom) await new Promise((resolve) => peer.socket.once("drain", resolve).once("close", resolve));
        }
        peer.socket.destroy();
      }
      await expectUnaffected(members, before);
    },
    TIMEOUT_MS,
  );
});
