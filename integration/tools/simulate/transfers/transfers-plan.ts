import { makeStoredPlan, type StoredPlan } from "../stored/stored-steps.ts";
import type { PageRequest } from "./request-faults.ts";

/** The events of the scenario with a store. A late request for a page takes the place of its steady fault. */
export function makeTransfersPlan(seed: number): StoredPlan & { readonly late: PageRequest } {
  const plan = makeStoredPlan(seed);
  const late = seed % 2 === 1 ? "claim" : "commit";
  return { ...plan, late, about: plan.about.replace(plan.steady, `late ${late} of a page`) };
}
