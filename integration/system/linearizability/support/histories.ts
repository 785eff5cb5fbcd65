import type { History, Operation } from "./checker.ts";
import type { Stored, StoredKey } from "./database.ts";
import { type Call, isRead, type KeyType, typeOf } from "./protocol.ts";

const MODELS: Readonly<Record<KeyType, History["model"]>> = {
  register: "register",
  singleton: "register",
  list: "list",
  fenced: "list",
  wallet: "list",
  account: "account",
};

/** An operation with the key that it acts on, and the id of its call. */
interface Step {
  readonly key: string;
  readonly id: string;
  readonly operation: Operation;
}

/**
 * Makes one history for each key. It ends with a read of what the database has.
 *
 * A call that is safe to repeat is left out, so the history is refused if it had an effect. Any other call without a
 * response is open-ended. Such a call need not take effect, so leaving it out cannot make a wrong history pass. It is left
 * out if nothing shows an effect, because each one doubles Porcupine's search.
 *
 * @param storedAt when the database was read, after the end of all nodes
 */
export function historiesOf(calls: readonly Call[], stored: Stored, storedAt: number): History[] {
  const relevant = calls.filter(
    (call) => call.response !== undefined || !(call.failure?.isSafeToRepeat || isRead(call)),
  );
  return [...Map.groupBy(relevant.flatMap(stepsOf), ({ key }) => key)].map(([key, steps]) => {
    const [model, last] = [MODELS[typeOf(key)], stored.get(key) ?? {}];
    const seen = new Set([
      last.value,
      ...(last.entries ?? []),
      ...steps.map(({ operation }) => operation.response?.value),
    ]);
    const kept = steps.filter(
      ({ id, operation }) => operation.response || operation.method === "delete" || seen.has(id),
    );
    return { key, model, operations: [...kept.map(({ operation }) => operation), lastRead(model, last, storedAt)] };
  });
}

/** A transfer is a withdrawal and a deposit, each at some time between its call and its response. */
function stepsOf(call: Call): Step[] {
  const { calledAt, id, key } = call;
  if (call.method !== "transfer") {
    const operation: Operation = {
      method: call.method,
      ...(!isRead(call) && { value: id }),
      ...("expected" in call && { expected: call.expected }),
      ...("amount" in call && { amount: call.amount }),
      calledAt,
      response: call.response,
    };
    return [{ key, id, operation }];
  }
  const { received = 0, ...withdrawn } = call.response ?? { at: 0 };
  const shared = { value: id, amount: call.amount, calledAt };
  const withdrawal: Operation = { method: "withdraw", ...shared, response: call.response && withdrawn };
  if (withdrawn.isRefused) return [{ key, id, operation: withdrawal }];
  const response = call.response && { at: withdrawn.at, number: received };
  return [
    { key, id, operation: withdrawal },
    { key: call.to, id, operation: { method: "deposit", ...shared, response } },
  ];
}

function lastRead(
  model: History["model"],
  { balance = 0, entries = [], value = "" }: StoredKey,
  at: number,
): Operation {
  if (model === "account") return { method: "balance", calledAt: at, response: { at, number: balance } };
  return { method: "read", calledAt: at, response: model === "list" ? { at, values: entries } : { at, value } };
}
