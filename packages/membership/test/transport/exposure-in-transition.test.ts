import { expect, it } from "vitest";
import { refuseExposure } from "../../src/transport/addresses.js";

const OPEN = { insecure: false, node: { host: "10.0.0.1", bindHost: undefined }, secret: undefined, tls: undefined };
const PROTECTIONS = { secret: "s".repeat(32), tls: { ca: "ca", certificate: "cert", key: "key" } };

it.each(["secret", "tls"] as const)(
  "a node in a transition of its %s needs insecure, or the other protection",
  (transition) => {
    const settings = { ...OPEN, [transition]: PROTECTIONS[transition], transition };
    const message = expect.stringContaining(`makes settings.${transition} optional`);
    expect(() => refuseExposure(settings)).toThrow(expect.objectContaining({ code: "INSECURE", message }));
    for (const remedy of [{ insecure: true }, PROTECTIONS, { transition: undefined }]) {
      expect(() => refuseExposure({ ...settings, ...remedy })).not.toThrow();
    }
  },
);
