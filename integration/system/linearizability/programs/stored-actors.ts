import { setTimeout as sleep } from "node:timers/promises";
import { type ActorRef, DistributedActor, startTask } from "@rollcall/cluster/actors";
import { INSUFFICIENT_FUNDS } from "../support/protocol.ts";

/** Registers by name. An entity has one, and the singleton has one for each round. */
export class Registers extends DistributedActor.with("read", "write", "compareAndSet", "delete", "order", "fail", {
  queries: ["query"],
}) {
  query(name: string): string {
    return this.read(name);
  }

  read(name: string): string {
    return this.context.storage.get<string>(name) ?? "";
  }

  write(name: string, value: string): void {
    this.context.storage.set(name, value);
  }

  /** @returns the value that it has found */
  compareAndSet(name: string, expected: string, value: string): string {
    const found = this.read(name);
    if (found === expected) this.write(name, value);
    return found;
  }

  delete(name: string): void {
    this.context.storage.delete(name);
  }

  /** Lets a task write the value. Until then, the storage has an order under the name of that value. */
  order(name: string, value: string): void {
    this.write(value, name);
    startTask(this.context.storage, value);
  }

  async onTask(value: string): Promise<void> {
    for (let step = 0; step < 4; step++, await sleep(10)) this.context.storage.set("step", step);
    const name = this.read(value);
    if (name !== "") this.write(name, value);
    this.delete(value);
  }

  /** No history has this write, so Porcupine refuses a read that shows it. */
  async fail(name: string): Promise<void> {
    this.write(name, "undone");
    await sleep(15);
    throw Object.assign(new Error("the write is undone"), { expected: true });
  }
}

/** Resolves when a task has written the value. Methods that throw run beside that task. */
export async function writeByTask(register: ActorRef<Registers>, name: string, value: string): Promise<void> {
  await register.order(name, value);
  try {
    while ((await register.query(value)) !== "") await Promise.allSettled([register.fail(name), sleep(40)]);
  } catch (cause) {
    // The query may be safe to repeat, but the write is not.
    throw new Error("the task may still write", { cause });
  }
}

export class List extends DistributedActor.with("read", "append", { queries: ["query"] }) {
  query(): string[] {
    return this.read();
  }

  read(): string[] {
    return this.context.storage.get<string[]>("entries") ?? [];
  }

  /** @returns the index of the entry */
  append(id: string, alarmInMs: number | undefined): number {
    if (alarmInMs !== undefined) this.context.storage.setAlarm(id, this.context.now() + alarmInMs);
    const earlier = this.read();
    this.context.storage.set("entries", [...earlier, id]);
    return earlier.length;
  }

  onAlarm(name: string): void {
    const { storage } = this.context;
    storage.set("fired", [...(storage.get<string[]>("fired") ?? []), name]);
  }
}

/** Each method returns the balance after it. The account also stores the ids of the calls that have changed it. */
export class Account extends DistributedActor.with("balance", "deposit", "withdraw", "transfer") {
  readonly #accountOf: (key: string) => ActorRef<Account>;

  constructor(_key: string, accountOf: (key: string) => ActorRef<Account>) {
    super();
    this.#accountOf = accountOf;
  }

  balance(): number {
    return this.context.storage.get<number>("balance") ?? 0;
  }

  deposit(id: string, amount: number): number {
    return this.#book(id, amount);
  }

  withdraw(id: string, amount: number): number {
    if (amount > this.balance()) throw new Error(INSUFFICIENT_FUNDS);
    return this.#book(id, -amount);
  }

  async transfer(id: string, amount: number, to: string): Promise<{ number: number; received: number }> {
    const number = this.withdraw(id, amount);
    return { number, received: await this.#accountOf(to).deposit(id, amount) };
  }

  #book(id: string, amount: number): number {
    const { storage } = this.context;
    storage.set("entries", [...(storage.get<string[]>("entries") ?? []), id]);
    storage.set("balance", this.balance() + amount);
    return this.balance();
  }
}
