import type { LocalAddress } from "./machine.js";

/** A `host-only` network leads to the virtual machines and containers of this machine. */
export type InterfaceKind = "host-only" | "tunnel" | "wireless" | "wired" | "unknown";

/** Windows calls many virtual adapters "Ethernet 2", so the hardware address counts before the name. */
const BY_MAC: readonly (readonly [InterfaceKind, RegExp])[] = [
  // The host's side of VirtualBox and VMware. Their guests have other prefixes.
  ["host-only", /^(0a:00:27|00:50:56:c0):/],
  // Cisco AnyConnect, GlobalProtect, FortiClient and TAP-Windows.
  ["tunnel", /^(00:05:9a:3c|02:50:41|00:09:0f:(aa|fe)|00:ff):/],
];

const BY_NAME: readonly (readonly [InterfaceKind, RegExp])[] = [
  ["host-only", /^((vboxnet|vmnet|vnic|incusbr|mpqemubr|cni-podman|waydroid)\d+|bridge1\d\d)$/],
  ["host-only", /^(VirtualBox|VMware) |^vEthernet \((WSL|Default Switch|DockerNAT|nat\))/],
  ["tunnel", /^(u?tun|tap|ppp|ipsec|cscotun|gpd|ham|feth)\d|^(wg|zt)|vpn|tailscale|zerotier|hamachi/i],
  ["wireless", /^(wl|wi-?fi)/i],
  ["wired", /^(en[\dopsx]|eth|br\d|bond\d|vmbr\d|vEthernet)/i],
];

/** Node.js shows neither the type nor the flags of an interface, so the kind is a guess. Use it only to break ties. */
export function kindOf({ interface: name, mac = "" }: LocalAddress): InterfaceKind {
  const found = BY_MAC.find(([, form]) => form.test(mac)) ?? BY_NAME.find(([, form]) => form.test(name));
  // A tunnel for IP packets has no hardware address, whatever its name is.
  return found?.[0] ?? (mac === "00:00:00:00:00:00" ? "tunnel" : "unknown");
}
