import { randomBytes } from "node:crypto";
import { TLSSocket } from "node:tls";

/** The label of the TLS exporter for channel bindings (RFC 9266). */
const BINDING_LABEL = "EXPORTER-Channel-Binding";
const BINDING_BYTES = 32;

/** Whether this runtime can bind the proof of a secret to a TLS connection. Deno cannot. */
export const HAS_CHANNEL_BINDING: boolean = typeof TLSSocket.prototype.exportKeyingMaterial === "function";

/** Without the exporter, the value is random. Every proof of a secret then fails, so none can be relayed. */
export function channelBindingOf(socket: TLSSocket): Uint8Array {
  if (!HAS_CHANNEL_BINDING) return randomBytes(BINDING_BYTES);
  return socket.exportKeyingMaterial(BINDING_BYTES, BINDING_LABEL, Buffer.alloc(0));
}
