/** The argument of each call, about 100 bytes in every encoding. */
export interface Order {
  readonly id: number;
  readonly customer: string;
  readonly note: string;
  readonly amount: number;
  readonly express: boolean;
}

export function order(id: number): Order {
  return { id, customer: "customer-0123456789", note: "leave it at the door, please", amount: 12.5, express: true };
}

/** What the called side does, unless it is an actor. */
export async function handle(order: Order): Promise<number> {
  return order.id;
}

/** How many keys or actors share the calls, for the candidates that have several. */
export const KEYS = 10_000;

/** Makes a call; the answer is the id of the order. */
export type Call = (order: Order) => Promise<number>;

/** One way to make calls between two processes. */
export interface Candidate<Made = Call> {
  /**
   * Answers calls until the process ends.
   *
   * @param given the address of a server between the two sides, if there is one
   * @returns the address for `connect`
   */
  serve(given: string): Promise<string>;
  connect(address: string): Promise<Made>;
}
