/** The rules by which a simulated client chooses an instance: that of Rollcall, and three references. */
import type { Clock, Random, ServiceInstance } from "@rollcall/core";
import { type Outcome, Upstreams } from "@rollcall/core/traffic/internal";
import type { Fleet } from "./fleet.ts";

export interface Client {
  /** Lists one more instance for each that is missing. */
  growTo(instances: number): void;
  begin(key?: string | number): { readonly instance: number; end(outcome: Outcome): void };
}

interface Surroundings {
  readonly clock: Clock;
  readonly random: Random;
  readonly fleet: Fleet;
  /** The number of this client. */
  readonly client: number;
}

export type Policy = (surroundings: Surroundings) => Client;

const FIRST_PORT = 1_000;
/** The time in which peak EWMA forgets all but 1/e of a latency, as in Finagle and Linkerd. */
const DECAY_MS = 10_000;
/** Peak EWMA sends no second call to an instance whose first call has not ended. */
const UNKNOWN_COST = 1e9;

export const rollcall: Policy = ({ client, clock, fleet, random }) => {
  const { clockOffsetMs, priority, weight, zones } = fleet;
  const zoneOf = (index: number) => (zones === undefined ? undefined : `z${index % zones}`);
  const upstreams = new Upstreams({
    clock: {
      now: () => clock.now() + (clockOffsetMs?.(clock.now()) ?? 0),
      schedule: (delayMs, callback) => clock.schedule(delayMs, callback),
    },
    random,
    zone: zoneOf(client),
  });
  const listed: ServiceInstance[] = [];
  return {
    growTo(instances) {
      for (let index = listed.length; index < instances; index++) {
        const zone = zoneOf(index);
        const rank = { weight: String(weight?.(index) ?? 1), priority: String(priority?.(index) ?? 0) };
        listed.push({ host: "server", port: FIRST_PORT + index, metadata: { ...rank, ...(zone && { zone }) } });
      }
      upstreams.set([...listed]);
    },
    begin(key) {
      const upstream = upstreams.pick(undefined, key);
      if (upstream === undefined) throw new Error("The balancer has picked no instance.");
      return { instance: upstream.instance.port - FIRST_PORT, end: upstreams.begin(upstream, key) };
    },
  };
};

const roundRobin: Policy = ({ random }) => {
  let turn = Math.floor(random() * 1e6);
  let size = 0;
  return {
    growTo(instances) {
      size = instances;
    },
    begin: () => ({ instance: turn++ % size, end() {} }),
  };
};

/** Envoy's least request: of two random instances, the one with fewer calls in flight. */
const twoChoices: Policy = ({ random }) => {
  const states: { readonly instance: number; inFlight: number }[] = [];
  return {
    growTo(instances) {
      while (states.length < instances) states.push({ instance: states.length, inFlight: 0 });
    },
    begin() {
      const state = cheaperOfTwo(states, ({ inFlight }) => inFlight, random);
      state.inFlight++;
      return { instance: state.instance, end: () => state.inFlight-- };
    },
  };
};

interface Latency {
  readonly instance: number;
  inFlight: number;
  ms: number;
  observedAt: number;
}

/** Of two random instances, the one with the lower product of calls in flight and latency. A peak counts at once. */
const peakEwma: Policy = ({ clock, random }) => {
  const states: Latency[] = [];
  const observe = (state: Latency, ms: number) => {
    const kept = Math.exp(-(clock.now() - state.observedAt) / DECAY_MS);
    state.ms = ms > state.ms ? ms : state.ms * kept + ms * (1 - kept);
    state.observedAt = clock.now();
  };
  const costOf = (state: Latency) => {
    observe(state, 0);
    return state.ms === 0 && state.inFlight > 0 ? UNKNOWN_COST + state.inFlight : state.ms * (state.inFlight + 1);
  };
  return {
    growTo(instances) {
      while (states.length < instances) states.push({ instance: states.length, inFlight: 0, ms: 0, observedAt: 0 });
    },
    begin() {
      const state = cheaperOfTwo(states, costOf, random);
      const begunAt = clock.now();
      state.inFlight++;
      const end = () => {
        state.inFlight--;
        observe(state, clock.now() - begunAt);
      };
      return { instance: state.instance, end };
    },
  };
};

/** They eject nothing, and know no weights, zones or keys. */
export const REFERENCES = { "round robin": roundRobin, "two choices": twoChoices, "peak EWMA": peakEwma };

function cheaperOfTwo<State>(states: readonly State[], costOf: (state: State) => number, random: Random): State {
  const index = Math.floor(random() * states.length);
  const first = states[index] as State;
  const second = states[(index + 1 + Math.floor(random() * (states.length - 1))) % states.length] as State;
  return costOf(second) < costOf(first) ? second : first;
}
