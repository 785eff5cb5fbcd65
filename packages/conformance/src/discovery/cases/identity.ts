import { isDiscoveryError } from "@rollcall/core";
import { canAnnounce } from "@rollcall/core/adapter";
import { check, fail, outcome } from "../../verdict.js";
import { group } from "../context/case-context.js";

/** The discovery itself, apart from its listings. */
export const identity = group("identity", (it) => {
  it("the name is a non-empty string that never changes", [], async (context) => {
    const discovery = await context.create();
    const { name } = discovery;
    check(
      typeof name === "string" && name.trim() !== "",
      `name is ${JSON.stringify(name)}: give mechanism and target, such as "consul(orders)"; logs and errors show it.`,
    );
    await discovery.lookup();
    const later = discovery.name;
    check(
      later === name,
      `name was ${JSON.stringify(name)} and is now ${JSON.stringify(later)}: compute it once, in the factory.`,
    );
  });

  it("two discoveries with the same options have the same name", [], async (context) => {
    const one = await context.create();
    const other = await context.create();
    check(
      one.name === other.name,
      `${JSON.stringify(one.name)} and ${JSON.stringify(other.name)} were made from the same options: ` +
        "derive the name from the options, without counters or random parts.",
    );
  });

  it("the discovery can announce unless the harness rules it out", [], async (context) => {
    const reason = context.harness.without?.announce;
    const discovery = await context.create();
    check(
      reason === undefined || !canAnnounce(discovery),
      `without.announce says ${JSON.stringify(reason)}, but there is an announce(): remove one of the two.`,
    );
    check(
      reason !== undefined || canAnnounce(discovery),
      "has no announce(): give defineDiscovery an announce, or declare without.announce in the harness.",
    );
  });

  it("the factory does not modify its options", [], async (context) => {
    await context.addBaseline();
    let passed = false;
    const use = async () => {
      const discovery = await context.create((options) => {
        passed = true;
        return deepFreeze(options);
      });
      await discovery.lookup();
      await context.watch(discovery).next("needed to see whether options are modified later");
    };
    const result = await outcome(use(), 2 * context.timing.settleMs);
    check(
      passed,
      "the harness's create(pass) did not pass its options through pass(): write myDiscovery(pass({ … })), " +
        "or the suite cannot tell whether they are modified.",
    );
    if (result.state !== "rejected") return;
    if (!(result.reason instanceof TypeError)) throw result.reason;
    fail(`modified the options it was given (${result.reason.message}): copy them first.`);
  });

  it("the factory does not add missing options to the given ones", [], async (context) => {
    const names = new Set<string>();
    await context.create((options) => {
      if (isPlainObject(options)) for (const name of Object.keys(options)) names.add(name);
      return options;
    });
    for (const missing of names) {
      let given: object = {};
      let before = "";
      const pass = <T>(options: T): T => {
        if (!isPlainObject(options) || !(missing in options)) return options;
        const { [missing]: _, ...others } = options as Record<string, unknown>;
        given = others;
        before = Object.keys(others).join(", ");
        return others as T;
      };
      // Only created and not used, because a default may lead to another server. Some options are required.
      await context.create(pass).catch(() => {});
      const after = Object.keys(given).join(", ");
      check(
        after === before,
        `without ${missing}, the given options { ${before} } became { ${after} }: copy them before you add defaults.`,
      );
    }
  });

  it("the factory refuses an unknown option with INVALID_OPTION", ["options"], async (context) => {
    const creating = context.create((options) => (isPlainObject(options) ? { ...options, misspelt: 1 } : options));
    const error: unknown = await creating.catch((thrown) => thrown);
    check(
      isDiscoveryError(error) && error.code === "INVALID_OPTION" && error.message.includes("misspelt"),
      'the option "misspelt" caused no INVALID_OPTION that names it: check the options with readOptions.',
    );
  });

  it("requests are optional and are not modified", [], async (context) => {
    const discovery = await context.createWithBaseline();
    const use = async () => {
      await discovery.lookup();
      await discovery.lookup(Object.freeze({}));
      await context.watch(discovery).next("subscribe() without a request begins with the current listing");
      await context.watch(discovery, Object.freeze({})).next("subscribe({}) begins with the current listing");
    };
    await use().catch((thrown) => {
      if (!(thrown instanceof TypeError)) throw thrown;
      fail(`cannot handle a missing, empty or frozen request (${thrown.message}): copy it, and default each member.`);
    });
  });
});

/** Freezes plain objects and arrays recursively, but no instances of classes, such as clients. */
function deepFreeze<T>(value: T): T {
  if (Object.isFrozen(value) || !(isPlainObject(value) || Array.isArray(value))) return value;
  for (const member of Object.values(Object.freeze(value))) deepFreeze(member);
  return value;
}

function isPlainObject(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
