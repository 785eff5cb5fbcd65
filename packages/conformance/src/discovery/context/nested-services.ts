import type { ServiceInstance } from "@rollcall/core";
import { MissingCapability } from "../../capability.js";
import type { PassOptions } from "../../harness.js";
import { check, find, listedIn, outcome, show } from "../../verdict.js";
import type { CaseContext } from "./case-context.js";

/** With these, a name continues as a path, a subject or a key would. */
const SUFFIXES = ["/eu", ".eu", ":eu"];
const ESCAPE = "escape the name of the service in keys, paths and topics, or refuse such a name with INVALID_OPTION";

/**
 * Checks that `orders` and services such as `orders/eu` do not list each other's instances.
 *
 * Only the plugin knows whether it accepts such a name, and how it escapes it. So the case creates discoveries for the
 * other services, by replacing the name in the options of the harness.
 */
export async function keepsNestedServicesApart(context: CaseContext): Promise<void> {
  const own = await context.addInstance(1);
  const service = await nameOfService(context);
  const discovery = await context.create((options) => {
    if (Object.values(Object(options)).includes(service)) return options;
    throw new MissingCapability("otherServices", "no option of the discovery is the name of the service");
  });
  const others = await Promise.all(
    SUFFIXES.map((suffix, index) => register(context, context.instance(10 + index), service, suffix)),
  );
  const listings = [await discovery.lookup(), await context.watch(discovery).next("yield the current listing first")];
  for (const { instance, name, listing } of others.filter((other) => other !== undefined)) {
    check(
      !listings.some((each) => find(each, instance)),
      `${show([instance])} of a service like "${name}" is listed as an instance of "orders": ${ESCAPE}.`,
    );
    check(
      !find(listing, own),
      `${show([own])} of "orders" is listed as an instance of a service like "${name}": ${ESCAPE}.`,
    );
  }
}

/** The fixture tells the name only to `rename`. */
async function nameOfService(context: CaseContext): Promise<string> {
  let name = "";
  await context.addToOtherService(context.instance(2), (service) => {
    name = service;
    return `${service}-cluster`;
  });
  return name;
}

/** Registers an instance of the service with this suffix, and looks it up. Returns nothing if the name is refused. */
async function register(context: CaseContext, instance: ServiceInstance, service: string, suffix: string) {
  const name = `orders${suffix}`;
  const canAnnounce = context.harness.without?.announce === undefined;
  const create = () => context.create(replacing(service, service + suffix));
  const attempt = async () => {
    if (canAnnounce) await (await create()).announce?.(instance);
    else await context.addToOtherService(instance, () => service + suffix);
    return (await create()).lookup();
  };
  const result = await outcome(attempt(), context.timing.settleMs);
  if (result.state !== "fulfilled") return undefined;
  const listing = result.value;
  if (canAnnounce) listedIn(listing, instance, `it was announced to a service like "${name}", so ${ESCAPE}`);
  // A fixture may escape the name in another way than the plugin. Its record then proves nothing.
  return find(listing, instance) && { instance, name, listing };
}

function replacing(value: string, by: string): PassOptions {
  return (options) => {
    const entries = Object.entries(Object(options)).map(([key, each]) => [key, each === value ? by : each]);
    return Object.fromEntries(entries);
  };
}
