import { expect, it } from "vitest";
import { readCertificates, readKeys } from "../../../src/transport/tls/tls-material.js";

const damaged = (label: string) => ({
  name: "node.pem",
  bytes: Buffer.from(`-----BEGIN ${label}-----\nAAAA\n-----END ${label}-----\n`),
});

it("a damaged certificate is reported with the name of its file", () => {
  expect(() => readCertificates(damaged("CERTIFICATE"), "is empty")).toThrow(
    "node.pem is not a certificate that can be read",
  );
});

it("a damaged key is not mistaken for an encrypted one", () => {
  expect(() => readKeys(damaged("PRIVATE KEY"), undefined)).toThrow("node.pem is not a private key that can be read");
});
