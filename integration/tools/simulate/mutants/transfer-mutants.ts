import type { Mutant } from "../lib/bundle.ts";
import { TRANSFER_RULES } from "../misbehaving/rules.ts";

const STORAGE = "packages/actors/src/storage";

const FAULTS: readonly Mutant[] = [
  {
    invariant: TRANSFER_RULES.callOnce,
    fault: "a receipt follows the commit of its call",
    file: `${STORAGE}/once/receipts.ts`,
    edits: [
      [
        'this.#store(keyed, "ok", ',
        'turn.watchCommits(undefined); this.#gate.sealDraft(); this.#gate.durable().then(() => this.#store(keyed, "ok", ',
      ],
      [", result));", ", result))).catch(() => {});"],
    ],
  },
  {
    invariant: TRANSFER_RULES.callOnce,
    fault: "an early commit does not mark its call as begun",
    file: `${STORAGE}/once/receipts.ts`,
    edits: [["if (!turn.hasCommitted) this.#store(", "if (false) this.#store("]],
  },
  {
    invariant: TRANSFER_RULES.callOnce,
    fault: "a call does not wait for the index of the receipts",
    file: `${STORAGE}/once/receipts.ts`,
    edits: [["this.#loading.then(take, refuse)", "(this.#loading.catch(() => {}), take())"]],
  },
  {
    invariant: TRANSFER_RULES.inOrder,
    fault: "a receiver runs a repeated send",
    file: `${STORAGE}/sends/receiver.ts`,
    edits: [["return number <= last ?", "return false ?"]],
  },
  {
    invariant: TRANSFER_RULES.whole,
    fault: "a receiver lets a send overtake an earlier one",
    file: `${STORAGE}/sends/receiver.ts`,
    edits: [[" || number > last + 1", ""]],
  },
  {
    invariant: TRANSFER_RULES.whole,
    fault: "a receiver does not store a rejection",
    file: `${STORAGE}/sends/receiver.ts`,
    edits: [["if (rejection !== undefined) rejected[number] = rejection;", ""]],
  },
  {
    invariant: TRANSFER_RULES.inOrder,
    fault: "a receiver accepts the ticket of an earlier instance",
    file: `${STORAGE}/sends/receiver.ts`,
    edits: [["instance === this.#id && ", ""]],
  },
  {
    invariant: TRANSFER_RULES.inOrder,
    fault: "a late send opens a closed channel",
    file: `${STORAGE}/sends/receiver.ts`,
    edits: [[" && !this.#closed.has(channel);", ";"]],
  },
  {
    invariant: TRANSFER_RULES.committed,
    fault: "a send is delivered before its commit",
    file: `${STORAGE}/sends/channel-delivery.ts`,
    edits: [["await this.#gate.durable();", ""]],
  },
  {
    invariant: TRANSFER_RULES.cursor,
    fault: "a channel is closed before the commit of its end",
    file: `${STORAGE}/sends/channel-delivery.ts`,
    edits: [
      ["this.#onAmended();", "this.#onAmended(); if (isOver) control(this.#rules.targetOf(to), id).catch(() => {});"],
    ],
  },
  {
    invariant: TRANSFER_RULES.tidy,
    fault: "a channel is never closed",
    file: `${STORAGE}/sends/channel-delivery.ts`,
    edits: [["if (isOver) closing.amend(id, () => to);", ""]],
  },
  {
    invariant: TRANSFER_RULES.entries,
    fault: "a page leaves the record before it is durable",
    file: `${STORAGE}/lists/pager.ts`,
    edits: [
      [
        "await this.#writer.write(list);",
        "(await gate.durable(), this.#writer.write(list).catch(() => {}), { bytes: 0, count: list.full.length });",
      ],
    ],
  },
  {
    invariant: TRANSFER_RULES.entries,
    fault: "pages are deleted before the commit that gives them up",
    file: `${STORAGE}/lists/pager.ts`,
    edits: [["await gate.durable();\n    const rest", "const rest"]],
  },
  {
    invariant: TRANSFER_RULES.noOrphan,
    fault: "a page is written before the commit of its entries",
    file: `${STORAGE}/lists/page-writer.ts`,
    edits: [["await (sent > 0 ? this.#sent?.durable : this.#gate.durable());", ""]],
  },
  {
    invariant: TRANSFER_RULES.noOrphan,
    fault: "an instance that was replaced writes a page",
    file: `${STORAGE}/lists/page-writer.ts`,
    edits: [["await this.#gate.owned();", ""]],
  },
  {
    invariant: TRANSFER_RULES.noOrphan,
    fault: "a sweep does not note the trimmed pages as dead",
    file: `${STORAGE}/lists/pager.ts`,
    edits: [["if (from < to) dead.amend(", "if (false) dead.amend("]],
  },
  {
    invariant: TRANSFER_RULES.noOrphan,
    fault: "the pages of a deleted list are not noted as dead",
    file: `${STORAGE}/lists/list-handle.ts`,
    edits: [["if (pages !== undefined) dead.put(", "if (false) dead.put("]],
  },
  {
    invariant: TRANSFER_RULES.reads,
    fault: "a read returns trimmed entries",
    file: `${STORAGE}/lists/list-reader.ts`,
    edits: [["Math.max(from, list.start)", "Math.max(from, list.swept)"]],
  },
  {
    invariant: TRANSFER_RULES.tidy,
    fault: "the upkeep alarm is not stored",
    file: `${STORAGE}/gate/sections.ts`,
    edits: [["return at === before ? [] :", "return true ? [] :"]],
  },
];

/** The faults that the scenarios with lists, idempotency keys and sends have to detect. */
export const TRANSFER_MUTANTS = FAULTS.map((mutant): Mutant => ({ ...mutant, transfers: true }));
