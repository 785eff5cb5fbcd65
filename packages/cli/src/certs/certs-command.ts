import type { Command } from "../command-line/command.js";
import { CERTS_OPTIONS, readCertsOptions } from "./certs-options.js";

/** `rollcall certs`: a certificate authority and certificates for trying out TLS. */
export const certsCommand: Command = {
  description: `Creates a certificate authority and one certificate per node, and prints the settings that use them.
The keys are ECDSA keys on P-256. If the folder already contains a CA, it signs the new certificates, so you can
add nodes and renew certificates. Anyone with the CA's key (ca.key) can create nodes: do not copy it to them.
In production, use a service that renews certificates automatically.

  rollcall certs --nodes orders-1.internal/10.0.0.7,orders-2.internal/10.0.0.8`,
  options: CERTS_OPTIONS,
  run: async (values, terminal) => {
    const options = readCertsOptions(values);
    // Loaded on demand: no other command needs the X.509 library.
    const { makeCertificates } = await import("./make-certificates.js");
    return makeCertificates(options, terminal);
  },
};
