import { expect, it } from "vitest";
import { promiseOf } from "../../src/record/promise.js";

it.for([
  { settings: "suspend", suspends: true, endsWithLease: true },
  { settings: "continue", suspends: false, endsWithLease: true },
  { settings: "suspend suspend", suspends: true, endsWithLease: false },
  { settings: "continue continue", suspends: false, endsWithLease: true },
  { settings: "suspend continue", suspends: false, endsWithLease: false },
  { settings: "auto", suspends: true, endsWithLease: true },
  { settings: "auto auto", suspends: false, endsWithLease: false },
  { settings: "auto suspend", suspends: false, endsWithLease: false },
  { settings: "auto continue", suspends: false, endsWithLease: false },
])(
  "a record with the promises $settings says that all suspend themselves: $suspends, and that a free lease counts: $endsWithLease",
  ({ endsWithLease, settings, suspends }) => {
    const members = settings.split(" ").map((withoutRegistry) => ({ promise: { withoutRegistry, withinMs: 9_500 } }));
    expect(promiseOf({ members })).toEqual({ suspends, endsWithLease, withinMs: 9_500 });
  },
);
