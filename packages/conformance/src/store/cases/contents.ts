import { group } from "../context/context.js";
import { AT, dueOf, EMPTY, holds, keysOf, numbered, put, read, same } from "../context/records.js";

const DAY_MS = 86_400_000;
const MIB = 1_048_576;

/** Distinct strings that collations, patterns, literals or conversions confuse or damage. */
export const TRICKY: readonly string[] = [
  ...["a", "A", "a ", "a  ", " a", "ä", "ss", "ß", "\u00e9", "e\u0301", "a\u200b", "\ufeffa", "a\n", "a\r\n", "\t"],
  ...["注文", "はは", "ハハ", "ぱぱ", "🛒", "🍣", "\uffff", "\u{10ffff}", "%", "_", "a%", "a_", "*", "a/b", "a:b"],
  ...["'", "''", '"', "\\", "\\\\", "\\u0000", "{a,b}", "NULL", "null", "$1", "?", "1", "01", "1.0", "__proto__"],
];

/** What a record holds. */
export const contents = group("contents", (it) => {
  it("a new record has no state and no alarms", [], async (context) => {
    await holds(await context.create(), EMPTY, "create a missing record with the state null");
  });

  it("a write without a state leaves the state unchanged", [], async (context) => {
    const store = await context.create();
    await put(store, { state: "kept" });
    await put(store, { alarms: { expire: AT } });
    await put(store, { state: undefined });
    await holds(store, { state: "kept", alarms: { expire: AT } }, "only null deletes the state");
  });

  it("null deletes the state, and leaves the alarms", [], async (context) => {
    const store = await context.create();
    await put(store, { state: "old", alarms: { expire: AT } });
    await put(store, { state: null });
    await holds(store, { state: null, alarms: { expire: AT } }, "null deletes the state and nothing else");
  });

  it("the empty string is a state", [], async (context) => {
    const store = await context.create();
    await put(store, { state: "old" });
    await put(store, { state: "" });
    await holds(store, { state: "", alarms: {} }, "distinguish the empty string from null and undefined");
    same(await keysOf(store), ["alice"], "keys", "the empty string is a state");
  });

  it("a write sets, moves and deletes the alarms that it names, and leaves the others", [], async (context) => {
    const store = await context.create();
    await put(store, { alarms: { stays: AT, moves: AT + 1, ends: AT + 2 } }, { key: "bob", alarms: { ends: AT } });
    await put(store, { alarms: { moves: AT + 3, ends: null, starts: AT + 4, unknown: null } });
    const alarms = [{ stays: AT, moves: AT + 3, starts: AT + 4 }, { ends: AT }];
    const found = (await read(store, [{}, { key: "bob" }])).map((content) => content.alarms);
    same(found, alarms, "claim", "change only the named alarms of the record");
    const times = (await dueOf(store)).map(({ at }) => at);
    same(times, [AT, AT, AT + 3, AT + 4], "due", "remove the old time of a moved or deleted alarm");
  });

  it("times are exact from 1970 to the last date", [], async (context) => {
    const store = await context.create();
    const times = [0, 1, 2 ** 31, 2 ** 32 + 1, AT + 1, AT + 60 * DAY_MS + 1, 8_640_000_000_000_000];
    const alarms = Object.fromEntries(times.map((at) => [`at-${at}`, at]));
    await put(store, { alarms });
    const advice = "store times as integers of 64 bits, and return numbers";
    await holds(store, { state: null, alarms }, advice);
    const due = (await dueOf(store, { until: Number.MAX_SAFE_INTEGER })).map(({ at }) => at);
    same(due, times, "due", advice);
  });

  it("a state is returned exactly as it was written", [], async (context) => {
    const store = await context.create();
    const states = [...TRICKY, '{"b": 1.0,  "a":1e2,"a":"\\u0000\\ud83d"}', "{not JSON"];
    const changes = numbered(states.length).map((key, index) => ({ key, state: states[index] }));
    await put(store, ...changes);
    const found = (await read(store, changes)).map(({ state }) => state);
    same(found, states, "claim", "store the state as a string, and do not parse it");
  });

  it("keys are compared exactly", [], async (context) => {
    const store = await context.create();
    const changes = TRICKY.map((key, index) => ({ key, state: `${index}`, alarms: { expire: AT + index } }));
    const advice = "compare keys byte by byte, and pass them as parameters";
    for (const change of changes) await put(store, change);
    const expected = changes.map(({ alarms, state }) => ({ state, alarms }));
    same(await read(store, changes), expected, "claim", advice);
    const due = (await dueOf(store)).map(({ key }) => key);
    same(due, TRICKY, "due", advice);
    same((await keysOf(store)).toSorted(), TRICKY.toSorted(), "keys", advice);
  });

  it("names of alarms are compared exactly", [], async (context) => {
    const store = await context.create();
    const alarms = Object.fromEntries(TRICKY.map((name, index) => [name, AT + index]));
    await put(store, { alarms });
    await put(store, { alarms: { a: null, "%": null } });
    const rest = Object.fromEntries(Object.entries(alarms).filter(([name]) => name !== "a" && name !== "%"));
    await holds(store, { state: null, alarms: rest }, "compare names byte by byte, and pass them as parameters");
  });

  it("collections are separate", [], async (context) => {
    const store = await context.create();
    const names = ["shop/cart", "shop/Cart", "shop/car", "shop/c_rt", "shop/cart/a", "shop"];
    const changes = names.map((collection, index) => ({
      collection,
      key: ["alice", "alice", "talice", "alice", "b", "cart/alice"][index] as string,
      state: collection,
      alarms: { expire: AT + index },
    }));
    await put(store, ...changes);
    const advice = "a record is identified by its exact collection and its key";
    const expected = changes.map(({ alarms, state }) => ({ state, alarms }));
    same(await read(store, changes), expected, "claim", advice);
    for (const { alarms, collection, key } of changes) {
      same(await keysOf(store, "", 10, collection), [key], `keys of ${collection}`, advice);
      same(await dueOf(store, { collection }), [{ key, at: alarms.expire }], `due of ${collection}`, advice);
    }
  });

  it("the longest collections, keys and names are kept whole", [], async (context) => {
    const store = await context.create();
    // Irregular, because an index may compress its entries.
    const long = (length: number, first: number, range: number) =>
      String.fromCharCode(...Array.from({ length }, (_, index) => first + ((index ** 3 % 7_919) % range)));
    const collection = long(400, 0x61, 26);
    const alarms = { [`${long(255, 0x4e00, 7_919)}一`]: AT, [`${long(255, 0x4e00, 7_919)}二`]: AT + 1 };
    const keys = [`${long(1_023, 0x41, 26)}1`, `${long(1_023, 0x41, 26)}2`, `${long(341, 0x5e00, 7_919)}1`];
    const changes = keys.map((key, index) => ({ collection, key, state: `${index}`, alarms }));
    await put(store, ...changes);
    const advice = "allow collections of 400 characters, keys of 1,024 bytes and names of 256 characters";
    const expected = changes.map(({ state }) => ({ state, alarms }));
    same(await read(store, changes), expected, "claim", advice);
    same((await keysOf(store, "", 10, collection)).toSorted(), keys, "keys", advice);
  });

  it("a state of several MiB is kept whole", [], async (context) => {
    const store = await context.create();
    const state = "注文🛒 order ".repeat(MIB / 8);
    await put(store, { state });
    await holds(store, { state, alarms: {} }, "use a column without a small limit");
  });

  it("a record can have 1,000 alarms", [], async (context) => {
    const store = await context.create();
    const alarms = Object.fromEntries(numbered(1_000).map((name, index) => [name, AT + index]));
    await put(store, { alarms });
    await holds(store, { state: null, alarms }, "write and read all alarms of a record");
  });
});
