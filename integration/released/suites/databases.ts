import { describe, type ExpectStatic, it } from "vitest";
import { numbersTo } from "../../harness/registries/numbers.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { LAST_RELEASE } from "../releases.ts";
import { backendOf, DATABASES, startOnDatabase } from "../support/databases.ts";
import { findRelease, type Packages, TODAY } from "../support/released-packages.ts";
import { hostWallets, NOTES, type WalletNode } from "../support/wallets.ts";

const KEY = "Zoë/1";
const OUTCOMES = ["small", "large", "error"] as const;
/** The wallet with a backlog of sends and an index of receipts. */
const BUSY_KEY = "Zoë/2";
/** More sends than the queue in a record takes. */
const SENDS = numbersTo(300);
/** More receipts than one run of the index has. */
const RECEIPTS = numbersTo(1_100);

interface Records {
  readonly cluster: { readonly disputes: number };
  readonly access: { readonly ids: readonly string[]; readonly secrets: readonly string[] };
}

/** Clusters that use one database one after the other. Each leaves notes, receipts and undelivered sends. */
class Turns {
  readonly #adapter: string;
  readonly #options: object;
  readonly #expect: ExpectStatic;
  /** The results of the calls with {@link RECEIPTS}, for each earlier turn that has made them. */
  readonly #receipts: number[][] = [];
  readonly #logged: string[] = [];
  /** For each earlier turn, how its orders have ended. */
  readonly #orders: unknown[][] = [];
  #records: Records | undefined;

  constructor(adapter: string, options: object, expect: ExpectStatic) {
    this.#adapter = adapter;
    this.#options = options;
    this.#expect = expect;
  }

  /** Runs a node, which reads all that earlier turns have left, lets a guest join and leave, and writes. */
  async take(packages: Packages, guest?: Packages): Promise<void> {
    const turn = this.#orders.length;
    {
      await using system = await this.#start(packages);
      const node = hostWallets(packages, system, true);
      await this.#expectEarlierTurns(node);
      if (this.#records !== undefined) await this.#expectRecordsToContinue(this.#records);
      if (turn > 0) await this.#expectDelivery(hostWallets(packages, system, true, `bank-${turn - 1}`));
      if (guest !== undefined) await this.#visit(node, guest);

      const wallet = node.wallets.get(KEY);
      await wallet.note(NOTES);
      await this.#untilStored(node, KEY, /"notes":\{[^{]*"full":\[\]/);
      this.#orders.push(await order(node, turn));
      // Only the next turn hosts the receiver.
      node.proxy(`bank-${turn}`);
      for (const amount of [1, 2]) await wallet.pay(KEY, amount, `bank-${turn}`);
      await this.#expectReceipts(node, packages === TODAY ? 1 : 25);
      if (turn < 2) await this.#leaveBacklogAndIndex(node, turn);
      this.#records = await this.#readRecords();
    }
    this.#expect(this.#logged.filter((message) => /damaged|vanished|gone back|later release/.test(message))).toEqual(
      [],
    );
  }

  #start(packages: Packages) {
    const log = (_: object, message: string) => void this.#logged.push(message);
    return startOnDatabase(packages, this.#adapter, this.#options, { debug() {}, info() {}, warn: log, error: log });
  }

  #open() {
    return backendOf(TODAY, this.#adapter, this.#options).open({ system: "orders" });
  }

  async #expectEarlierTurns(node: WalletNode): Promise<void> {
    const wallet = node.wallets.get(KEY);
    this.#expect(await wallet.notes()).toEqual(this.#orders.flatMap(() => NOTES));
    for (const [turn, outcomes] of this.#orders.entries()) this.#expect(await order(node, turn)).toEqual(outcomes);
    // In each turn, the notes cost 1, the orders 3, and the sends 3.
    this.#expect(await wallet.add(0)).toBe(0 - 7 * this.#orders.length);
  }

  async #expectDelivery({ wallets }: WalletNode): Promise<void> {
    const sent = { [KEY]: 3, [BUSY_KEY]: SENDS.reduce((sum, amount) => sum + amount) };
    for (const [key, sum] of Object.entries(sent)) {
      await this.#expect.poll(() => wallets.get(key).add(0), { timeout: IN_TIME_MS }).toBeGreaterThanOrEqual(sum);
      this.#expect(await wallets.get(key).add(0)).toBe(sum);
    }
  }

  async #leaveBacklogAndIndex(node: WalletNode, turn: number): Promise<void> {
    this.#receipts.push(await deposit(node, turn, RECEIPTS));
    await Promise.all(SENDS.map((amount) => node.wallets.get(BUSY_KEY).pay(BUSY_KEY, amount, `bank-${turn}`)));
    const index = new RegExp(`index runs [^{]*\\{[^{]*"end":${turn + 1}\\b`);
    for (const part of [/"format":3/, /sends \\"[^{]*\{[^{]*"full":\[\]/, index])
      await this.#untilStored(node, BUSY_KEY, part);
  }

  /** @param step one of this many calls is repeated, because each repetition reads a page */
  async #expectReceipts(node: WalletNode, step: number): Promise<void> {
    const sample = (all: readonly number[]) => all.filter((_, at) => at % step === 0);
    for (const [turn, results] of this.#receipts.entries()) {
      this.#expect(await deposit(node, turn, sample(RECEIPTS))).toEqual(sample(results));
    }
  }

  /** The guest needs the generated secret of the access record, and a place in the cluster record. */
  async #visit(host: WalletNode, guest: Packages): Promise<void> {
    await using system = await this.#start(guest);
    await system.cluster.joined();
    await system.cluster.joined(host.system.cluster.self);
    for (const { cluster } of [host.system, system]) {
      await this.#expect.poll(() => cluster.explain().downing.record?.arbiter, { timeout: IN_TIME_MS }).toBe("record");
      this.#expect(cluster.explain().protection).toMatchObject({ requires: ["generated secret"] });
    }
    await this.#expectEarlierTurns(hostWallets(guest, system, true));
  }

  /** Commits until the record matches. Entries leave it with the first commit after their page is durable. */
  async #untilStored({ wallets }: WalletNode, key: string, part: RegExp): Promise<void> {
    await using parts = this.#open();
    const commit = async () => {
      await wallets.get(key).freeze(false);
      return `${await parts.store?.peek?.([{ collection: "orders/wallet", key }])}`;
    };
    await this.#expect.poll(commit, { timeout: IN_TIME_MS }).toMatch(part);
  }

  async #readRecords(): Promise<Records> {
    await using parts = this.#open();
    const read = async (key: string) => JSON.parse((await parts.lease?.values?.read(`orders/${key}`))?.value ?? "");
    return { cluster: await read("$cluster"), access: await read("$access") };
  }

  /** A node that cannot read a record begins a new one. */
  async #expectRecordsToContinue(before: Records): Promise<void> {
    const { access, cluster } = await this.#readRecords();
    this.#expect(cluster.disputes).toBeGreaterThan(before.cluster.disputes);
    this.#expect(access.ids).toEqual(this.#expect.arrayContaining([...before.access.ids]));
    this.#expect(access.secrets).toContain(before.access.secrets[0]);
  }
}

/** Makes the calls of a turn, with its idempotency keys. @returns their results and errors */
async function order({ once }: WalletNode, turn: number): Promise<unknown[]> {
  const outcomes: unknown[] = [];
  const soldOut = (error: Error) => /sold out at -\d+/.exec(error.message)?.[0] ?? Promise.reject(error);
  for (const outcome of OUTCOMES) outcomes.push(await once(KEY, `${outcome} ${turn}`).order(outcome).catch(soldOut));
  return outcomes;
}

function deposit({ once }: WalletNode, turn: number, numbers: readonly number[]): Promise<number[]> {
  return Promise.all(numbers.map((number) => once(BUSY_KEY, `${turn} ${number}`).add(1)));
}

/** Defines an upgrade from the last release and a rollback, for each of these adapters of {@link DATABASES}. */
export async function turnsOnDatabases(adapters: readonly string[]): Promise<void> {
  const release = await findRelease(LAST_RELEASE);

  describe(`nodes of release ${LAST_RELEASE} and of today on one database`, () => {
    for (const adapter of adapters) {
      const create = DATABASES[adapter];
      it.skipIf(!create).concurrent(
        `keep the cluster and access records, lists, backlogs, indexes, receipts and sends in an upgrade and a rollback, with ${adapter}Backend`,
        { timeout: 240_000 },
        async ({ expect, onTestFinished }) => {
          const turns = new Turns(adapter, (await create?.(onTestFinished)) ?? {}, expect);
          await turns.take(release);
          await turns.take(TODAY, release);
          await turns.take(release, TODAY);
        },
      );
    }
  });
}
