import { EventEmitter } from "node:events";
import { decode, encode, type Packet } from "dns-packet";

export const systemError = (code: string) => Object.assign(new Error(`the system says ${code}`), { code });

/** A socket of `node:dgram` that records what the adapter does with it. Nothing reaches the operating system. */
export class FakeSocket extends EventEmitter {
  /** All sockets, in the order of their creation. */
  static all: FakeSocket[] = [];
  /** By the address that selects an interface, the code of the error with which that interface refuses multicast. */
  static refusals: Record<string, string> = {};

  readonly settings: Record<string, unknown>;
  readonly sent: { readonly to: string; readonly packet: Packet }[] = [];
  /** The group and the interface, while the socket is a member. */
  membership: string | undefined;
  /** Called for each packet. The packet counts as sent when `done` is called. */
  onSend = (done: (error?: Error) => void) => done();
  isClosed = false;

  constructor(options: object) {
    super();
    this.settings = { ...options };
    FakeSocket.all.push(this);
  }

  bind(options: object): void {
    Object.assign(this.settings, options);
    queueMicrotask(() => this.emit("listening"));
  }

  setTTL = (ttl: number) => Object.assign(this.settings, { ttl });
  setMulticastTTL = (multicastTtl: number) => Object.assign(this.settings, { multicastTtl });
  setMulticastLoopback = (loopback: boolean) => Object.assign(this.settings, { loopback });
  setMulticastInterface = (sendsOn: string) => Object.assign(this.settings, { sendsOn });

  addMembership(group: string, on: string): void {
    const code = this.membership === undefined ? FakeSocket.refusals[on] : "EADDRINUSE";
    if (code !== undefined) throw systemError(code);
    this.membership = `${group} on ${on}`;
  }

  send(bytes: Buffer, _from: number, _length: number, port: number, address: string, done: () => void): void {
    this.sent.push({ to: `${address} ${port}`, packet: decode(bytes) });
    this.onSend(done);
  }

  receive(packet: Packet, address: string, port = 5353): void {
    this.emit("message", encode(packet), { address, port });
  }

  close(done: () => void): void {
    this.isClosed = true;
    done();
  }
}
