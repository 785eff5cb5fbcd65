import { check, find, listedIn, show } from "../../verdict.js";
import { announce, withdraw } from "../context/announcing-steps.js";
import { group } from "../context/case-context.js";
import { keepsNestedServicesApart } from "../context/nested-services.js";

/** Values that an encoding without escapes cuts, or that a parser turns into numbers. */
const AWKWARD = { link: "https://example.com/a?b=c&d=%20", list: 'a, "b"; c', build: "007" };

/** Values with characters that mean something in a key or a record. */
export const escaping = group("escaping", (it) => {
  it("metadata with separators and digits are listed unchanged", ["metadata"], async (context) => {
    const instance = { ...context.instance(1), metadata: AWKWARD };
    if (context.harness.without?.announce === undefined) await announce(context, instance);
    else await context.add(instance);
    const advice = "a record has to be written and read whatever characters its metadata contain";
    const { metadata } = listedIn(await (await context.create()).lookup(), instance, advice);
    for (const [key, value] of Object.entries(AWKWARD)) {
      check(
        metadata?.[key] === value,
        `metadata ${key}=${JSON.stringify(value)} was listed as ${JSON.stringify(metadata?.[key])}: ` +
          "a value can be any string, so escape it, and split a pair only at its first separator.",
      );
    }
  });

  it("an announced IPv6 address is listed unchanged", ["announce", "ipv6"], async (context) => {
    const self = { ...context.instance(1), host: "fd00:77::9" };
    // A malformed record without others would be a failure.
    await context.addBaseline();
    const announcement = await announce(context, self);
    const observer = await context.create();
    const found = await observer.lookup();
    check(
      find(found, self),
      `fd00:77::9 was announced and ${show(found)} is listed: write brackets only where the mechanism needs them, ` +
        "and remove them when reading.",
    );
    await withdraw(context, announcement);
    check(
      !find(await observer.lookup(), self),
      "fd00:77::9 is listed after its withdrawal: remove the key that you wrote.",
    );
  });

  it(
    "a service whose name has a separator is listed apart or refused",
    ["unknownService", "otherServices"],
    keepsNestedServicesApart,
  );
});
