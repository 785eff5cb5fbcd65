import type { Mutant } from "../lib/bundle.ts";
import { GUARANTEES } from "../stored/rules.ts";

const TENURE = "packages/actors/src/storage/session";
const STORAGE = "packages/actors/src/storage";

const FAULTS: readonly Mutant[] = [
  {
    invariant: GUARANTEES.linearizable,
    fault: "a tenure is revoked without waiting for its time",
    focus: "timeoutDowning.*long partition",
    file: `${TENURE}/one-writer.ts`,
    edits: [["return since + Math.max(", "return since + 0 * Math.max("]],
  },
  {
    invariant: GUARANTEES.linearizable,
    fault: "a renewal is trusted from its response on",
    focus: "timeoutDowning.*takeover during a renewal",
    file: `${TENURE}/tenure.ts`,
    edits: [
      ["term.trustUntil(trustedUntil(sentAt, trustMs));", "term.trustUntil(trustedUntil(clock.now(), trustMs));"],
    ],
  },
  {
    invariant: GUARANTEES.linearizable,
    fault: "a node whose tenure was revoked keeps its actors",
    focus: "timeoutDowning.*partition while the store is cut off",
    file: `${TENURE}/tenure.ts`,
    edits: [["if (record?.term !== this.term?.number) this.#end(true);", "if (record === undefined) this.#beat++;"]],
  },
  {
    invariant: GUARANTEES.linearizable,
    fault: "a slot is given back while its actors run",
    focus: "timeoutDowning.*long partition",
    file: `${TENURE}/shard-lock.ts`,
    edits: [["this.#tenant.vacate(this.#shard, false);", "this.#users = 0;\nthis.#giveBack();"]],
  },
  {
    invariant: GUARANTEES.oneWriter,
    fault: "each side may ask for each slot",
    focus: "second cluster",
    file: `${TENURE}/shard-lock.ts`,
    edits: [['isOutranked || demand === "alarm"', "false"]],
  },
  {
    invariant: GUARANTEES.linearizable,
    fault: "the tenure is checked when a call begins, and not when its outputs leave",
    focus: "timeoutDowning.*takeover during a method",
    file: `${STORAGE}/gate/output-gate.ts`,
    edits: [['this.#isKnownOpen && this.permit.state() === "valid"', "this.#isKnownOpen"]],
  },
  {
    invariant: GUARANTEES.owner,
    fault: "calls and alarms begin without a tenure",
    focus: "timeoutDowning.*pause of an isolated node",
    file: `${STORAGE}/instance/stored-instance.ts`,
    edits: [
      ['if (this.permit.state() !== "waiting") return false;', "if (this.handle) return false;"],
      ['this.permit.state() === "lost"', "false"],
    ],
  },
  {
    invariant: GUARANTEES.linearizable,
    fault: "a node without the store reads on although its members do not vouch for it",
    focus: "timeoutDowning.*pause of an isolated node",
    file: `${TENURE}/witnesses.ts`,
    edits: [["if (id === self.id || !isLiving(member)) continue;", "if (id) continue;"]],
  },
  {
    invariant: GUARANTEES.linearizable,
    fault: "a node without the store reads on after it has downed the other side",
    focus: "timeoutDowning.*partition while the store is cut off",
    file: `${TENURE}/witnesses.ts`,
    edits: [[" || this.#lostAt > workedAt || this.#mayHaveRival()", ""]],
  },
  {
    invariant: GUARANTEES.readsGoOn,
    fault: "the responses of members extend no trust",
    focus: "outage",
    file: `${TENURE}/witnesses.ts`,
    edits: [["term.trustUntil(vouchedUntil(vouchedAt));", ""]],
  },
  {
    invariant: GUARANTEES.moves,
    fault: "a node that alone has lost the store keeps its slots",
    focus: "one node loses the store",
    file: "packages/actors/src/sharding/hosts/host-machine.ts",
    edits: [["this.#lack.sumMs >= LACK_MS", "false"]],
  },
  {
    invariant: GUARANTEES.linearizable,
    fault: "a holder that was never a member counts as gone",
    focus: "second cluster",
    file: `${TENURE}/other-tenures.ts`,
    edits: [
      [
        "const sighting = seen.get(tenure);",
        'const sighting = this.#context.node.standing(tenure) === "unknown" ? undefined : seen.get(tenure);',
      ],
    ],
  },
];

/** A fault for each rule of tenure; see docs/internals/storage.md. */
export const TENURE_MUTANTS: readonly Mutant[] = FAULTS.map((mutant) => ({ ...mutant, stored: true }));
