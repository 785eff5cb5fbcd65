/**
 * Programs in virtual time whose nodes crash with work left to do. The fixtures have their records, and what the commit
 * that has written them has read back. So a scene stays as it is: add a new scene for a new kind of data.
 */
import { hash } from "node:crypto";
import { numbersTo } from "../../../harness/registries/numbers.ts";
import { READ_AT } from "./fixtures.ts";
import { type Configure, type Node, SYSTEM, TENANT } from "./node.ts";
import type { Load } from "./packages.ts";
import { PART_NAMES, readShop, writeShop } from "./shop.ts";
import { type Entry, SimulatedWorld } from "./simulated-world.ts";
import { TEMPORAL_VALUES } from "./values.ts";
import { hostWallets, NOTES, type Wallets } from "./wallets.ts";

interface Scene {
  /** Changes the settings of the node that `write` gets. */
  readonly configure?: Configure;
  /** The node is killed when this function returns. */
  write(world: SimulatedWorld, node: Node): Promise<unknown>;
  /** @param parts of the shop */
  read(world: SimulatedWorld, parts: readonly string[]): Promise<unknown>;
  /** Default: right after the crash. */
  readonly readAt?: number;
}

/** The first line of the fixture of a scene. The dump follows. */
export interface Header {
  readonly readAt: number;
  readonly parts?: readonly string[];
  readonly expected?: unknown;
}

/** Long enough for a new node to take over, and to finish all work. */
const WORK_MS = 120_000;
/** A fence rests on the tokens of leases, which the dump of a scene lacks. */
export const SIMULATED_PARTS = PART_NAMES.filter((name) => name !== "fence");
const SHORT_LIVED = { receiptLifetimeMs: 240_000 };

const formatOf = (world: SimulatedWorld, type: string, key: string) =>
  JSON.parse(world.record(type, key)?.state ?? "{}").format;

/** Lets a node finish the work of Ada's wallet without a call, and reports what has become of it. */
async function finishWork(world: SimulatedWorld, node?: Node, banks?: Wallets) {
  const reader = node ?? (await world.start());
  const { get, received } = banks ?? hostWallets(reader, "bank");
  const ada = hostWallets(reader, "wallet").get("ada");
  await world.sleep(WORK_MS);
  const left = {
    formats: [formatOf(world, "wallet", "ada"), formatOf(world, "bank", "bob")],
    alarms: world.record("wallet", "ada")?.alarms.map(({ name }) => name),
  };
  const found = { ada: await ada.balance(), bob: await get("bob").balance(), notes: await ada.notes() };
  // The next commit deletes the pages that are no longer needed.
  await ada.add(1);
  await world.sleep(5_000);
  return { ...found, received: received.amounts, left, pages: (await world.keys("wallet~pages")).length };
}

/** Ada pays Bob, and the node crashes at the first commit with this member. */
const crashInSend = (member: string, isFrozen = false): Scene => ({
  async write(world, node) {
    await hostWallets(node, "bank").get("bob").freeze(isFrozen);
    const ada = hostWallets(node, "wallet").get("ada");
    await world.killAtCommit(node, member, () => ada.pay("bank", "bob", [10]));
  },
  async read(world) {
    const node = await world.start();
    const banks = hostWallets(node, "bank");
    // Bob would accept the send if it ran again.
    await banks.get("bob").freeze(false);
    return await finishWork(world, node, banks);
  },
});

/** Ada pays Bob while no node hosts him. */
const waitingSends = (amounts: readonly number[]): Scene => ({
  async write(world, node) {
    const wallets = hostWallets(node, "wallet");
    wallets.knows("bank");
    await TENANT.run("Zoë", () => wallets.get("ada").pay("bank", "bob", amounts));
    await world.sleep(40_000);
  },
  async read(world) {
    // Later sends have to wait for the stored ones.
    const node = await world.start();
    const wallets = hostWallets(node, "wallet");
    wallets.knows("bank");
    await wallets.get("ada").pay(
      "bank",
      "bob",
      amounts.map((amount) => amount + 1_000),
    );
    const { get, received } = hostWallets(node, "bank");
    await world.sleep(WORK_MS);
    const balances = [await wallets.get("ada").balance(), await get("bob").balance()];
    return { balances, received: ranges(received.amounts), format: formatOf(world, "wallet", "ada") };
  },
});

/** Ada writes her notes and drops some, and the node crashes at the first commit with this text. */
const crashInList = (text: string, keep?: number): Scene => ({
  write(world, node) {
    const ada = hostWallets(node, "wallet").get("ada");
    return world.killAtCommit(node, text, async () => {
      await ada.note(NOTES);
      await world.sleep(1_000);
      await ada.dropNotes(keep);
    });
  },
  read: (world) => finishWork(world),
});

const crashInTask = (afterMs: number): Scene => ({
  async write(world, node) {
    await hostWallets(node, "wallet").get("ada").earn();
    await world.sleep(afterMs);
  },
  read: (world) => finishWork(world),
});

/** @returns the balance that each of these calls has returned, also if it is repeated */
async function deposit({ get, once }: Wallets, batch: string, count: number): Promise<number[]> {
  // Only a thousand calls may wait for an instance that starts.
  await get("ada").balance();
  return await Promise.all(numbersTo(count).map((number) => once("ada", `${batch} ${number}`).add(1)));
}

/** Each number that is not the successor of the one before begins a range, so `[1, 2, 3, 7]` is `1-3 7-7`. */
function ranges(numbers: readonly number[]): string {
  const begins = (at: number) => numbers[at] !== Number(numbers[at - 1]) + 1;
  return numbers
    .map((each, at) => `${begins(at) ? ` ${each}-` : ""}${begins(at + 1) ? each : ""}`)
    .join("")
    .trim();
}

const recordIn = async ({ lease }: SimulatedWorld, name: string) =>
  JSON.parse((await lease.values?.read(`${SYSTEM}/${name}`))?.value ?? "{}");

/** A cluster that cannot read the record of its predecessor begins a new record. */
async function successionOf(world: SimulatedWorld, before: { disputes: number }, nodes: readonly Node[]) {
  const { disputes, members } = await recordIn(world, "$cluster");
  return {
    members: nodes.map(({ system }) => [...system.cluster.membership].length),
    recordedMembers: members.length,
    disputesGoOn: disputes > before.disputes,
  };
}

const onHost =
  (host: string): Configure =>
  (settings) => {
    settings.node.host = host;
  };

const withSecret =
  (name: string): Configure =>
  (settings) => {
    settings.secret = hash("sha256", name);
  };

export const SCENES: Readonly<Record<string, Scene>> = {
  shop: {
    async write(world, node) {
      await writeShop(node, SIMULATED_PARTS);
      await world.sleep(500);
    },
    read: async (world, parts) => await readShop(await world.start(), parts),
    readAt: READ_AT,
  },

  /** Two nodes on one machine, whose promises in the cluster record can let a new cluster take their place early. */
  cluster: {
    async write(world, { system }) {
      await world.start((settings) => Object.assign(settings.node, { host: system.cluster.self.host, port: 7338 }));
      await world.sleep(30_000);
    },
    async read(world) {
      const [cluster, access] = [await recordIn(world, "$cluster"), await recordIn(world, "$access")];
      // A machine that refuses connections would prove that the nodes have ended.
      world.powerOff(cluster.members[0].host);
      const held = await world.lease.acquire(`${SYSTEM}/$first`, { owner: cluster.owner });
      const nodes = [await world.start(onHost("10.0.1.1")), await world.start(onHost("10.0.1.2"))];
      await world.sleep(60_000);
      const formsBesideLease = nodes.some(({ system }) => system.cluster.leader?.status === "up");
      await held?.release();
      await world.sleep(WORK_MS);
      const { ids, secrets } = await recordIn(world, "$access");
      return {
        formsBesideLease,
        ...(await successionOf(world, cluster, nodes)),
        keepsIds: access.ids.every((id: string) => ids.includes(id)),
        keepsSecret: secrets.includes(access.secrets[0]),
      };
    },
  },

  /** A cluster with a secret, which has refused a process with another secret. */
  "cluster-with-secret": {
    configure: withSecret("right"),
    async write(world) {
      await world.sleep(10_000);
      await world.start(withSecret("wrong"));
      await world.sleep(WORK_MS);
    },
    async read(world) {
      const cluster = await recordIn(world, "$cluster");
      const nodes = [await world.start(withSecret("right")), await world.start(withSecret("right"))];
      await world.sleep(WORK_MS);
      return await successionOf(world, cluster, nodes);
    },
  },

  "send-handled": crashInSend('"received"'),
  "send-rejected": crashInSend('"received"', true),
  "send-closing": crashInSend('"closing"'),
  "sends-waiting": waitingSends([1, 10]),
  "sends-backlog": waitingSends(numbersTo(300)),

  "send-compensating": {
    async write(world, node) {
      const [ada, bob] = [hostWallets(node, "wallet").get("ada"), hostWallets(node, "bank").get("bob")];
      for (const wallet of [ada, bob]) await wallet.freeze(true);
      await ada.pay("bank", "bob", [10]);
      await world.sleep(5_000);
    },
    async read(world) {
      const ada = hostWallets(await world.start(), "wallet").get("ada");
      await ada.freeze(false);
      await world.sleep(WORK_MS);
      return { balance: await ada.balance(), notes: await ada.notes() };
    },
  },

  "list-unpaged": crashInList('"full":[['),
  "list-trimmed": crashInList('"start":195', 5),
  "list-deleted": crashInList('"dead"'),

  "list-replaced": {
    write(world, node) {
      const ada = hostWallets(node, "wallet").get("ada");
      return world.killAtCommit(node, '"replaced"', async () => {
        await ada.note(NOTES);
        await world.sleep(1_000);
        await ada.replaceNote(3, "removed");
      });
    },
    read: (world) => finishWork(world),
  },

  /** The values are in a list, and in the hash of a call that has a receipt. */
  temporal: {
    async write(world, node) {
      const wallets = hostWallets(node, "wallet");
      await wallets.get("ada").note(TEMPORAL_VALUES);
      await wallets.once("ada", "paid").add(1, TEMPORAL_VALUES);
      await world.sleep(1_000);
    },
    async read(world) {
      const wallets = hostWallets(await world.start(), "wallet");
      const repeated = await wallets.once("ada", "paid").add(1, TEMPORAL_VALUES);
      return { notes: await wallets.get("ada").notes(), repeated };
    },
  },

  "task-started": crashInTask(0),
  "task-running": crashInTask(5_000),

  "receipts-expiring": {
    async write(world, node) {
      const wallets = hostWallets(node, "wallet", SHORT_LIVED);
      await deposit(wallets, "early", 100);
      await world.sleep(120_000);
      await deposit(wallets, "late", 1);
    },
    async read(world) {
      const wallets = hostWallets(await world.start(), "wallet", SHORT_LIVED);
      const early = ranges(await deposit(wallets, "early", 100));
      await world.sleep(160_000);
      const late = await deposit(wallets, "late", 1);
      await world.sleep(240_000);
      const left = { format: formatOf(world, "wallet", "ada"), pages: await world.keys("wallet~pages") };
      return { early, late, left, afterExpiry: await deposit(wallets, "early", 1) };
    },
  },

  /** More receipts than one run of the index has. */
  "receipts-many": {
    async write(world, node) {
      const wallets = hostWallets(node, "wallet");
      await deposit(wallets, "first", 1_100);
      await world.sleep(1_000);
      await wallets.get("ada").freeze(false);
    },
    async read(world) {
      const wallets = hostWallets(await world.start(), "wallet");
      const batches = [];
      for (const batch of ["first", "second", "first", "second"])
        batches.push(ranges(await deposit(wallets, batch, 1_100)));
      return batches;
    },
  },
};

/** Opens the dump of a scene with the nodes of a build. */
export async function readScene(load: Load, name: string, { parts = [], readAt }: Header, dump: readonly Entry[]) {
  const world = new SimulatedWorld(load, readAt);
  return await world.run(async () => {
    await world.restore(dump);
    const found = await (SCENES[name] as Scene).read(world, parts);
    return { found, complaints: world.complaints, identity: world.record("~identity", "id")?.state };
  });
}
