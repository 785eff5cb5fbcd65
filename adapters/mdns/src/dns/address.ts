import { isIP } from "node:net";

/** The 4 or 16 bytes of an address, without its zone, as in an A or AAAA record; undefined for any other text. */
export function addressBytes(text: string): Buffer | undefined {
  const [address = ""] = text.split("%", 1);
  if (isIP(address) === 4) return Buffer.from(address.split(".").map(Number));
  if (isIP(address) !== 6) return undefined;
  // The URL parser normalises the notation: zeros, embedded IPv4, upper case.
  const [head = "", tail] = new URL(`http://[${address}]`).hostname.slice(1, -1).split("::");
  const groups = (half: string) => (half === "" ? [] : half.split(":").map((group) => Number.parseInt(group, 16)));
  const first = groups(head);
  const last = groups(tail ?? "");
  const all = [...first, ...new Array<number>(8 - first.length - last.length).fill(0), ...last];
  return Buffer.from(all.flatMap((group) => [group >> 8, group & 0xff]));
}

/** 169.254.0.0/16 or fe80::/10, which are valid on one link only. */
export function isLinkLocal(address: string): boolean {
  const bytes = addressBytes(address);
  if (bytes?.length === 4) return bytes[0] === 169 && bytes[1] === 254;
  return bytes !== undefined && bytes[0] === 0xfe && ((bytes[1] as number) & 0xc0) === 0x80;
}

/** 127.0.0.0/8 or ::1. */
export function isLoopback(address: string): boolean {
  const bytes = addressBytes(address);
  if (bytes?.length === 4) return bytes[0] === 127;
  return bytes?.every((byte, index) => byte === (index === 15 ? 1 : 0)) ?? false;
}

/** 0.0.0.0 or ::, on which a server listens to use all addresses of its machine. */
export function isWildcard(address: string): boolean {
  return addressBytes(address)?.every((byte) => byte === 0) ?? false;
}

/** The address without its zone, which has a meaning only on this machine. */
export function withoutZone(address: string): string {
  return address.replace(/%.*/s, "");
}
