import type { Listing, ServiceInstance } from "@rollcall/core";
import { isHost, isIPv6, isPort } from "@rollcall/core/adapter";
import { check, fail, find, listedIn, outcome, samePlaces, show } from "../../verdict.js";
import { type CaseContext, group } from "../context/case-context.js";

const FIRST = "yield the complete current listing before waiting for changes, and only when all records have arrived";
const WHOLE_NAME = "compare the whole name of the service, and end a key prefix with a separator";
/** Names that a comparison by prefix, suffix or substring takes for the name of the service. */
const SIMILAR_NAMES = [(service: string) => `${service}-cluster`, (service: string) => `eu-${service}`];
/** One more than the most common size of a page. */
const MANY = 101;
/** The records of so many instances are longer than at least one of the cuts. */
const SOME = 30;
/** Lengths in bytes, of which one ends a response among its records, whether or not a handshake comes first. */
const CUTS = [256, 1024, 4096];
/** An adapter that does not wait for the last record lists in this time, in milliseconds. Others may still retry. */
const PARTIAL_MS = 300;

/** The content of listings. */
export const listings = group("listings", (it) => {
  it("the first listing contains all registered instances", [], async (context) => {
    const registered = await context.addInstances(3);
    const listing = await context.watch(await context.create()).next(FIRST);
    check(
      samePlaces(listing, registered),
      `the first listing was ${show(listing)} while ${show(registered)} were registered: ${FIRST}.`,
    );
  });

  it("a listing waits for all records, or fails if they do not arrive", ["door"], async (context) => {
    const { door } = context;
    const registered = await context.addInstances(SOME);
    // On loopback, all records arrive at once. The cut shows what an adapter does before the last one has arrived.
    for (const bytes of CUTS) {
      door.cutAfter(bytes);
      const [looking, watching] = [await context.create(), await context.create()];
      const results = await Promise.all([
        outcome(looking.lookup(), PARTIAL_MS),
        outcome(context.watch(watching).next(FIRST), PARTIAL_MS),
      ]);
      for (const result of results) {
        if (result.state !== "fulfilled") continue;
        check(
          samePlaces(result.value, registered),
          `${result.value.length} of ${SOME} instances were listed when the response ended after ${bytes} bytes: ` +
            "list nothing until the registry has sent its last record, and throw if the connection ends before that.",
        );
      }
    }
  });

  it("the first listing is empty if no instance is registered", [], async (context) => {
    const listing = await context
      .watch(await context.create())
      .next("yield an empty listing if no instance is registered");
    check(listing.length === 0, `no instance was registered, but the first listing was ${show(listing)}.`);
  });

  it("an unknown service has an empty listing", ["unknownService"], async (context) => {
    await context.addBaseline(); // to the other service
    const discovery = await context.createUnknown();
    const advice = "an unknown service is an empty listing; if the mechanism can tell, declare without.unknownService";
    const others = "list only the instances of the service that the options name";
    const subscribed = await context.watch(discovery).next(advice);
    check(subscribed.length === 0, `the first listing of an unknown service was ${show(subscribed)}: ${others}.`);
    const lookedUp = await discovery.lookup();
    check(lookedUp.length === 0, `the lookup of an unknown service returned ${show(lookedUp)}: ${others}.`);
  });

  it("a listing leaves out services with similar names", ["unknownService", "otherServices"], async (context) => {
    const own = [await context.addInstance(1)];
    const others = await addToSimilarServices(context, 10);
    const checkOwn = (listing: Listing, way: string) => {
      for (const { instance, name } of others) {
        const what = `${way} listed ${show([instance])} of a service like "${name}" as an instance of "orders"`;
        check(find(listing, instance) === undefined, `${what}: ${WHOLE_NAME}.`);
      }
    };
    const discovery = await context.create();
    checkOwn(await discovery.lookup(), "lookup");
    const watcher = context.watch(discovery);
    checkOwn(await watcher.next(FIRST), "subscribe");
    if (context.harness.without?.changes !== undefined) return;
    // A watch can select its records in another way than the first read.
    await addToSimilarServices(context, 20);
    own.push(await context.addInstance(2));
    await watcher.until(own, `follow the changes of this service alone; ${WHOLE_NAME}`);
  });

  it("a listing of more than 100 instances is complete", [], async (context) => {
    const registered = await context.addInstances(MANY);
    const discovery = await context.create();
    for (const listing of [await discovery.lookup(), await context.watch(discovery).next(FIRST)]) {
      const missing = registered.filter((instance) => find(listing, instance) === undefined);
      check(
        missing.length === 0,
        `${missing.length} of ${MANY} were missing (${show(missing)}): read every page, packet or slice before yielding.`,
      );
    }
  });

  it("listings and their instances are frozen", [], async (context) => {
    await context.add(...context.instances(2));
    const discovery = await context.create();
    checkFrozen(await context.watch(discovery).next(FIRST), "subscribe");
    checkFrozen(await discovery.lookup(), "lookup");
  });

  it("every listed instance has a valid host and port", [], async (context) => {
    await context.add(...context.instances(2));
    for (const { host, port } of await context.watch(await context.create()).next(FIRST)) {
      check(
        typeof host === "string" && isHost(host),
        `host is ${JSON.stringify(host)}: give a host name or address without brackets, port or scheme.`,
      );
      check(isPort(port), `port is ${JSON.stringify(port)}: give a whole number from 1 to 65535, not a string.`);
    }
  });

  it("an endpoint that is registered twice is listed once", ["duplicates"], async (context) => {
    const one = context.instance(1);
    const other = context.instance(2);
    await context.add(one, other);
    await context.addDuplicate(one);
    const discovery = await context.create();
    checkUnique(await context.watch(discovery).next(FIRST), "subscribe");
    checkUnique(await discovery.lookup(), "lookup");
  });

  it("two ports of one host are listed as two instances", ["ports"], async (context) => {
    const one = context.instance(1);
    const other = { ...context.instance(2), host: one.host };
    await context.add(one, other);
    const listing = await context.watch(await context.create()).next(FIRST);
    check(
      samePlaces(listing, [one, other]),
      `listed ${show(listing)} instead of ${show([one, other])}: tell instances apart by host and port, not by host.`,
    );
  });

  it("listings contain the registered ids", ["ids"], async (context) => {
    const registered = await context.addInstances(2);
    const listing = await context.watch(await context.create()).next(FIRST);
    for (const instance of registered) {
      const { id } = listedIn(listing, instance, FIRST);
      check(
        id === instance.id,
        `id ${JSON.stringify(instance.id)} was listed as ${JSON.stringify(id)}: pass the mechanism's id on, ` +
          "or declare without.ids.",
      );
    }
  });

  it("listings contain the registered metadata", ["metadata"], async (context) => {
    const registered = await context.addInstances(2);
    const listing = await context.watch(await context.create()).next(FIRST);
    for (const instance of registered) {
      const { metadata } = listedIn(listing, instance, FIRST);
      for (const [key, value] of Object.entries(instance.metadata ?? {})) {
        check(
          metadata?.[key] === value,
          `metadata ${key}=${JSON.stringify(value)} was listed as ${JSON.stringify(metadata?.[key])}: ` +
            "pass them on as strings, or declare without.metadata.",
        );
      }
    }
  });

  it("an IPv6 address is listed without brackets", ["ipv6"], async (context) => {
    const instance = { ...context.instance(1), host: "fd00:77::1" };
    await context.add(instance);
    const [listed] = await context.watch(await context.create()).next(FIRST);
    check(
      listed?.host === instance.host && isIPv6(listed.host),
      `host fd00:77::1 was listed as ${JSON.stringify(listed?.host)}: ` +
        "leave brackets to formatEndpoint, and do not split texts at the first colon; parseEndpoint reads both.",
    );
    check(listed.port === instance.port, `port ${instance.port} of fd00:77::1 was listed as ${listed.port}.`);
  });
});

/** Registers one instance for each similar name. @param first the number of the first instance */
async function addToSimilarServices(context: CaseContext, first: number) {
  const added: { instance: ServiceInstance; name: string }[] = [];
  for (const [index, rename] of SIMILAR_NAMES.entries()) {
    const instance = context.instance(first + index);
    await context.addToOtherService(instance, rename);
    added.push({ instance, name: rename("orders") });
  }
  return added;
}

function checkFrozen(listing: Listing, way: string): void {
  const advice = "freeze array, instances and metadata before handing them out, or use defineDiscovery.";
  check(Object.isFrozen(listing), `the array from ${way} is not frozen: ${advice}`);
  for (const instance of listing) {
    check(Object.isFrozen(instance), `an instance from ${way} is not frozen: ${advice}`);
    check(Object.isFrozen(instance.metadata ?? frozen), `the metadata from ${way} are not frozen: ${advice}`);
  }
}

const frozen = Object.freeze({});

function checkUnique(listing: Listing, way: string): void {
  const twice = listing.find((instance) => find(listing, instance) !== instance);
  if (twice === undefined) return;
  fail(`${way} lists ${show([twice])} twice: reduce to one instance per host and port, or use defineDiscovery.`);
}
