import { fileURLToPath } from "node:url";
import { parseEndpoint } from "@rollcall/core/adapter";
import type { ChildOptions } from "../../../harness/processes/child.ts";
import { NodeProcess } from "../../../harness/processes/node-process.ts";
import type { Line, Setup, View } from "./setup.ts";

const PROGRAM = fileURLToPath(new URL("../programs/member.ts", import.meta.url));

/** A node in a separate process. */
export class Member extends NodeProcess<Line> {
  address = "";
  id = "";
  readonly #setup: Setup;
  readonly #options: ChildOptions;

  private constructor(setup: Setup, options: ChildOptions) {
    super(PROGRAM, { ...options, setup });
    this.#setup = setup;
    this.#options = options;
  }

  /** Resolves when the node listens. */
  static async start(setup: Setup, options: ChildOptions): Promise<Member> {
    const member = new Member(setup, options);
    ({ address: member.address, id: member.id } = await member.firstEvent("listening"));
    return member;
  }

  get port(): number {
    return parseEndpoint(this.address).port;
  }

  /** In order. */
  get views(): View[] {
    return this.events("view");
  }

  /** Starts a new process at the same address. @param contacts default to those of this process */
  startAgain(contacts = this.#setup.contacts): Promise<Member> {
    return Member.start({ ...this.#setup, port: this.port, contacts }, this.#options);
  }

  /** Resolves when the member has seen all these changes in this order. @param changes such as `id down` */
  async hasSeen(...changes: readonly string[]): Promise<void> {
    await this.waitFor(`it has seen ${changes.join(", ")}`, () => {
      let next = 0;
      for (const { change } of this.views) if (change !== undefined && change === changes[next]) next++;
      return next === changes.length;
    });
  }

  /** All changes of these kinds that the member has seen, as `address down`. */
  changesTo(...kinds: readonly string[]): string[] {
    const addresses = new Map(this.views.flatMap(({ members }) => members.map(({ id, address }) => [id, address])));
    return this.views.flatMap(({ change }) => {
      const [id = "", to = ""] = change?.split(" ") ?? [];
      return kinds.includes(to) ? [`${addresses.get(id)} ${to}`] : [];
    });
  }

  /** A summary instead of all views. */
  override toString(): string {
    const seen = this.views.at(-1)?.members.map(({ id, address, status, reachability }) => {
      return `  ${address} ${id} ${status} ${reachability}`;
    });
    const changes = this.views.flatMap(({ change }) => change ?? []);
    const said = this.lines.filter((line) => !line.includes('"kind":"view"')).join(" ");
    const view = `${this.address} ${this.id} saw:\n${seen?.join("\n")}`;
    return `${view}\nafter: ${changes.join(", ")}\nand printed: ${said}`;
  }
}
