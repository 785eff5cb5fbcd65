import { describeThrown } from "@rollcall/core";
import { entityOf, titleOf } from "../../actor-title.js";
import { adopt } from "../../calls/received-calls.js";
import type { Behaviour } from "../../definition/distributed-methods.js";
import type { FailedSend } from "../../definition/durable-storage.js";
import { inScope } from "../../interception/output-scope.js";
import type { ActorCell } from "../../lifecycle/actor-cell.js";
import type { Chore } from "../gate/chores.js";
import type { OutputGate, Turn } from "../gate/output-gate.js";
import type { RejectedSend } from "../gate/section-forms.js";
import { decode } from "../gate/section-values.js";
import { runOnce } from "../once/run-once.js";
import { reviveError } from "../once/stored-errors.js";
import type { SendRules } from "./channel-delivery.js";
import { pendingSends } from "./stuck-sends.js";

/** Number of rejections that wait in the mailbox together, and share a commit. */
const AT_ONCE = 16;

/** Passes rejected sends to `onSendFailed`. A send leaves the record with the last commit of that hook. */
export class FailedSends implements Chore {
  readonly #gate: OutputGate;
  readonly #cell: ActorCell;
  readonly #rules: SendRules;
  /** Sends whose hook has thrown. They wait until all others have had their turn. */
  readonly #tried = new Set<string>();

  constructor(gate: OutputGate, cell: ActorCell, rules: SendRules) {
    this.#gate = gate;
    this.#cell = cell;
    this.#rules = rules;
  }

  isDue(): boolean {
    return this.#rejected().size > 0;
  }

  async step(): Promise<void> {
    const next = [...this.#rejected()].filter(([id]) => !this.#tried.has(id)).slice(0, AT_ONCE);
    if (next.length === 0) throw new Error("all rejections have been tried");
    await Promise.all(next.map(([id, send]) => this.#tell(id, send).catch((error) => this.#report(id, send, error))));
  }

  failed(): void {
    this.#tried.clear();
  }

  #rejected(): ReadonlyMap<string, RejectedSend> {
    return this.#gate.contents.useSections().rejected.now;
  }

  async #tell(id: string, send: RejectedSend): Promise<void> {
    const remove = () => this.#gate.amend(({ rejected }) => rejected.amend(id, () => undefined));
    const outcomes = {
      committing: (hasWritten: boolean) => {
        if (hasWritten) this.#gate.amend(({ rejected }) => rejected.amend(id, () => ({ ...send, isBegun: true })));
      },
      returned: remove,
      threw: (error: unknown) => Promise.reject(error),
    };
    await new Promise((succeed, fail) => {
      if (this.#cell.isStopping) throw new Error("the sender has stopped");
      this.#cell.notify({
        method: "onSendFailed",
        isPersonal: true,
        bytes: 0,
        invoke: (actor, _table, _name, scope) =>
          inScope(scope, runOnce, scope as Turn, () => this.#call(actor, send), outcomes),
        succeed,
        fail,
      });
    });
    this.#rules.stuck.moved(this.#gate.name, pendingSends(send.to, [send], true));
  }

  #call(actor: Behaviour, send: RejectedSend): unknown {
    const { isPartial, method, to } = send;
    const error = reviveError(this.#rules, to, send.error);
    // A second run of `onSendFailed` could repeat the writes that it has committed.
    const hook = send.isBegun ? "onCompensationInterrupted" : "onSendFailed";
    if (actor[hook] === undefined) {
      const what = send.isBegun
        ? "onSendFailed has committed early and has not returned"
        : `the receiver has thrown: ${describeThrown(error)}`;
      throw new Error(`the sender needs a method ${hook}(send), because ${what}`);
    }
    const args = decode(this.#rules, this.#gate.name, `the arguments of ${method}`, send.args) as unknown[];
    const receiver = entityOf(to) ?? { type: to.slice(to.indexOf(".") + 1), key: undefined };
    return adopt(actor[hook]({ ...receiver, method, args, error, isPartial } satisfies FailedSend));
  }

  #report(id: string, { method, to }: RejectedSend, err: unknown): void {
    const { failure, name } = this.#gate;
    this.#tried.add(id);
    if (failure !== undefined || this.#cell.isStopping || !this.#rejected().has(id)) return;
    const message = "a send was rejected, and stays stored until onSendFailed has handled it";
    this.#rules.warn(name, message, { to: titleOf(to), method, err });
    // Each report reads all rejections.
    if (this.#tried.size > AT_ONCE) return;
    const same = [...this.#rejected().values()].filter((send) => send.to === to);
    this.#rules.stuck.failed(name, pendingSends(to, same, true), err);
  }
}
