import { type Clock, systemClock } from "@rollcall/core";

/** The option `clock` for a subscription that never polls, so that it learns of a change only from its hint. */
export const WITHOUT_POLLS: { readonly clock: Clock } = {
  clock: {
    ...systemClock,
    schedule: (delayMs, callback) => systemClock.schedule(delayMs > 1_000 ? 3_600_000 : delayMs, callback),
  },
};
