import {
  type DiscoveryError,
  type Endpoint,
  isDiscoveryError,
  type Listing,
  sleep,
  supervise,
  systemClock,
} from "@rollcall/core";
import { canAnnounce, removedFrom } from "@rollcall/core/internal";
import { UsageError } from "../command-line/command.js";
import { Interruption } from "../terminal/interruption.js";
import { paletteFor, type Terminal } from "../terminal/terminal.js";
import { printable } from "../terminal/text.js";
import { type FileSd, writeFileSd } from "./file-sd.js";
import { type DiscoverEvent, describe, eventAsJson, eventAsText, sourceAsText } from "./listing-output.js";
import { type OpenedDiscovery, openDiscovery } from "./open-discovery.js";

export interface DiscoverOptions {
  readonly where: string;
  /** The address to announce. */
  readonly self: Endpoint | undefined;
  readonly watch: boolean;
  readonly json: boolean;
  readonly fileSd?: FileSd | undefined;
}

/** The longest wait for the instances that the registry has taken out, in milliseconds. */
const TAKEN_OUT_MS = 2_000;

type Emit = (event: DiscoverEvent) => void;
type Report = (problem: DiscoveryError) => void;

/** @returns the exit code */
export async function runDiscover(options: DiscoverOptions, terminal: Terminal): Promise<number> {
  const { fileSd, json, self, watch, where } = options;
  const { stdout, stderr, env } = terminal;
  using interruption = new Interruption();
  const { signal } = interruption;
  const complain = (text: string) => void stderr.write(`rollcall discover: ${text}\n`);
  const report: Report = (problem) => complain(describe(problem));
  // Neither a static list nor the wait for the next attempt keeps the process alive.
  const alive = setInterval(() => {}, 60_000);
  try {
    const { discovery, source, whenEmpty } = await openDiscovery(where);
    const paint = paletteFor(stdout, env);
    const emit: Emit = (plain) => {
      if (fileSd && (plain.event === "listing" || plain.event === "changed")) writeFileSd(fileSd, plain.instances);
      const event = source && (plain.event === "listing" || plain.event === "announced") ? { ...plain, source } : plain;
      stdout.write(json ? eventAsJson(event, new Date()) : eventAsText(event, new Date(), paint, whenEmpty));
    };
    try {
      if (self !== undefined) await announce(discovery, self, watch, { emit, report, signal });
      else if (watch) await follow(discovery, { emit, report, signal });
      else await lookUp(discovery, { emit, report, signal });
    } catch (error) {
      // Other errors concern the server alone, which they name.
      const isMisplaced = isDiscoveryError(error) && ["MISCONFIGURED", "FORBIDDEN"].includes(error.code);
      if (source && isMisplaced) complain(printable(sourceAsText(source)));
      throw error;
    } finally {
      await discovery[Symbol.asyncDispose]?.();
    }
    return 0;
  } catch (error) {
    if (error instanceof UsageError) throw error;
    if (signal.aborted) return interruption.exitCode;
    complain(isDiscoveryError(error) ? describe(error) : printable((error as Error).message));
    return 1;
  } finally {
    clearInterval(alive);
  }
}

interface Request {
  readonly emit: Emit;
  readonly report: Report;
  readonly signal: AbortSignal;
}

/** Prints one listing. Only a subscription tells which instances the registry has taken out, so an empty one opens that. */
async function lookUp(discovery: OpenedDiscovery, { emit, report, signal }: Request): Promise<void> {
  const instances = await discovery.lookup({ report, signal });
  const takenOut = instances.length === 0 ? await takenOutOf(discovery, signal) : [];
  emit({ event: "listing", discovery: discovery.name, instances, ...(takenOut.length > 0 && { takenOut }) });
}

/** Empty also if the subscription is slow or fails, as for a user who may only list: the lookup has had its response. */
async function takenOutOf(discovery: OpenedDiscovery, parent: AbortSignal): Promise<Listing> {
  const supervised = supervise(discovery);
  const signal = AbortSignal.any([parent, AbortSignal.timeout(TAKEN_OUT_MS)]);
  for await (const _ of supervised.subscribe({ signal })) return removedFrom(supervised.status.listing ?? []).gone;
  return [];
}

/** Registers the address until the signal aborts. */
async function announce(discovery: OpenedDiscovery, self: Endpoint, watch: boolean, request: Request): Promise<void> {
  const { emit, report, signal } = request;
  const { name } = discovery;
  if (!canAnnounce(discovery)) throw new UsageError(`--announce: ${printable(name)} cannot announce`);
  const announcement = await discovery.announce(self, { report, signal });
  const { instance } = announcement;
  try {
    emit({ event: "announced", discovery: name, instance });
    await (watch ? follow(discovery, request) : sleep(systemClock, Infinity, signal));
  } finally {
    await announcement[Symbol.asyncDispose]();
  }
  emit({ event: "withdrawn", discovery: name, instance });
}

/**
 * Reports all changes until the signal aborts. After the first listing, failures are reported and retried.
 *
 * @throws DiscoveryError if there is no first listing
 */
async function follow(discovery: OpenedDiscovery, { emit, report, signal }: Request): Promise<void> {
  const unreadable = new AbortController();
  let failed = false;
  const supervised = supervise(discovery, {
    onChange({ state, listing, lastError, retryInMs = 0 }) {
      if (state === "retrying" && lastError !== undefined) {
        if (listing === undefined) unreadable.abort(lastError);
        else emit({ event: "failed", code: lastError.code, message: lastError.message, retryInMs });
        failed = true;
      }
      if (state === "live" && failed) {
        failed = false;
        emit({ event: "recovered", instances: listing ?? [] });
      }
    },
  });
  let last: Listing | undefined;
  const either = AbortSignal.any([signal, unreadable.signal]);
  for await (const instances of supervised.subscribe({ signal: either, report })) {
    const takenOut = instances.length === 0 ? removedFrom(supervised.status.listing ?? []).gone : [];
    if (last === undefined)
      emit({ event: "listing", discovery: discovery.name, instances, ...(takenOut.length > 0 && { takenOut }) });
    else emit({ event: "changed", added: without(instances, last), removed: without(last, instances), instances });
    last = instances;
  }
  if (last === undefined) throw either.reason;
}

/** The instances of one listing that are not in another one, or differ there. */
function without(listing: Listing, other: Listing): Listing {
  const known = new Set(other.map((instance) => JSON.stringify(instance)));
  return listing.filter((instance) => !known.has(JSON.stringify(instance)));
}
