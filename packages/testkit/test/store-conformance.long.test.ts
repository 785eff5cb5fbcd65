import { storeConformance } from "@rollcall/conformance";
import { systemClock } from "@rollcall/core";
import { runner } from "../../conformance/test/support/vitest-runner.js";
import { SimulatedStore } from "../src/index.js";

storeConformance(
  runner,
  {
    name: "SimulatedStore",
    without: {
      door: "its faults affect all connections",
      restart: "it has no disk",
      withoutDurability: "it has no standby",
      isPublic: "it has no users",
      log: "it has no log",
      refuse: "it has no constraints",
      vanish: "it has no tables",
    },
    open() {
      const database = new SimulatedStore({ clock: systemClock, lagMs: [0, 2] });
      return { create: () => ({ store: database.connect() }), backUp: () => database.backUp() };
    },
  },
  { print: () => {} },
);
