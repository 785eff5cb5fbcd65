import { isIPv4 } from "node:net";
import { hasUnencodedPassword } from "@rollcall/core/internal";

/** The form of a running registry's address. */
export interface AddressForm {
  readonly example: string;
  fits(url: URL): boolean;
}

/** Checks the form of an address before the demo connects to it. */
export function isAddress(text: string, { fits }: AddressForm): boolean {
  const url = URL.parse(text);
  return url !== null && url.hostname !== "" && url.port !== "0" && !hasUnencodedPassword(text) && fits(url);
}

export const consulAddress: AddressForm = {
  example: "http://127.0.0.1:8500",
  fits: isWeb,
};

export const etcdAddress: AddressForm = {
  example: "http://127.0.0.1:2379",
  fits: (url) => isWeb(url) && url.pathname === "/" && isBare(url),
};

export const natsAddress: AddressForm = {
  example: "nats://127.0.0.1:4222",
  fits: (url) => url.protocol === "nats:" && url.pathname === "" && isBare(url),
};

/** The path is the zone in which the nodes register. */
export const dnsAddress: AddressForm = {
  example: "dns://127.0.0.1:5353/demo.test",
  fits: (url) =>
    url.protocol === "dns:" && isIPv4(url.hostname) && /^\/[\w-]+(\.[\w-]+)*$/.test(url.pathname) && isBare(url),
};

function isWeb({ protocol }: URL): boolean {
  return protocol === "http:" || protocol === "https:";
}

/** No credentials, query or fragment. */
function isBare({ username, password, search, hash }: URL): boolean {
  return username + password + search + hash === "";
}
