import { describe, expect, it } from "vitest";
import {
  decodeHandshake,
  encodeHandshake,
  type HandshakeMessage,
} from "../../../src/connections/handshake/handshake-message.js";
import {
  type HandshakeSession,
  noAuthentication,
  type Unread,
} from "../../../src/connections/handshake/handshake-session.js";
import { PROTOCOL_VERSION } from "../../../src/connections/handshake/protocol-version.js";
import { type KnownSecret, secretAuthentication } from "../../../src/connections/handshake/secret-session.js";
import { node } from "../../support/nodes.js";

const SECRET = "a secret of the cluster";
const OTHER = "the secret of another cluster";

const offer: HandshakeMessage = { kind: "offer", protocol: PROTOCOL_VERSION, from: node(1), targetId: undefined };
const accept: HandshakeMessage = { kind: "accept", protocol: PROTOCOL_VERSION, from: node(2), existing: "none" };
const confirm: HandshakeMessage = { kind: "confirm", use: true };
const tombstoned: HandshakeMessage = { kind: "reject", code: "TOMBSTONED", reason: "gone" };

let drawn = 0;
/** Different for each call, and the same in each run. */
const nonce = () => Buffer.alloc(32, ++drawn);
const withSecret = (secret: KnownSecret) => secretAuthentication(secret, nonce);

const say = (session: HandshakeSession, message: HandshakeMessage) => session.write(encodeHandshake(message));
const codeOf = (read: HandshakeMessage | Unread) => (read.kind === "unread" ? read.because.code : read.kind);

/** A handshake up to the offer, the answer or the decision, with all its frames. */
function begun({
  dialling = SECRET as KnownSecret,
  answering = SECRET as KnownSecret,
  bindings = [] as (Uint8Array | undefined)[],
} = {}) {
  const dial = withSecret(dialling).dial(bindings[0]);
  const answer = withSecret(answering).answer(bindings[1]);
  return { dial, answer, offered: say(dial, offer) };
}

function answered() {
  const { dial, answer, offered } = begun();
  answer.read(offered);
  return { dial, answer, offered, accepted: say(answer, accept) };
}

function decided() {
  const { dial, answer, offered, accepted } = answered();
  dial.read(accepted);
  return { dial, answer, offered, accepted, confirmed: say(dial, confirm) };
}

describe("two sides with the same secret", () => {
  it("two sides with the same secret can read each other's messages", () => {
    const { dial, answer, offered } = begun();
    expect(answer.read(offered)).toEqual(offer);
    expect(dial.read(say(answer, accept))).toEqual(accept);
    expect(answer.read(say(dial, confirm))).toEqual(confirm);
  });

  it("two sides with the same secret can refuse each other at both steps", () => {
    const { dial, answer, offered } = begun();
    answer.read(offered);
    expect(dial.read(say(answer, tombstoned))).toEqual(tombstoned);
    const late = answered();
    late.dial.read(late.accepted);
    expect(late.answer.read(say(late.dial, tombstoned))).toEqual(tombstoned);
  });

  it("the frames do not show the content of the messages", () => {
    const { offered, accepted, confirmed } = decided();
    for (const frame of [offered, accepted, confirmed]) {
      const text = Buffer.from(frame).toString();
      expect(text).toMatch(/^\{"rollcall":"sealed","scheme":1,/);
      const { body } = decodeHandshake(frame) as { body: Uint8Array };
      for (const shown of [text, Buffer.from(body).toString("latin1")])
        expect(shown).not.toMatch(/test|10\.0|7337|offer/);
    }
  });

  it("two sides with the same secret need the same channel binding, so an attacker in the middle is detected", () => {
    const [one, other] = [Buffer.from("exporter of one"), Buffer.from("of another")];
    const same = begun({ bindings: [one, Buffer.from(one)] });
    expect(same.answer.read(same.offered)).toEqual(offer);
    for (const bindings of [
      [one, other],
      [one, undefined],
      [undefined, other],
    ]) {
      const { answer, offered } = begun({ bindings });
      expect(codeOf(answer.read(offered))).toBe("UNAUTHENTICATED");
    }
  });
});

describe("a change of the secret", () => {
  it.each<[string, KnownSecret, KnownSecret, boolean]>([
    ["another accepted secret of its own", OTHER, [SECRET, OTHER], true],
    ["its first secret, which the other side knows", [SECRET, OTHER], SECRET, true],
    ["its first secret, which the other side does not know", [OTHER, SECRET], SECRET, false],
    ["one of eight", OTHER, [...Array.from({ length: 7 }, (_, at) => `${at} secrets of no use`), OTHER], true],
    ["the same secret as bytes", Buffer.from(SECRET), SECRET, true],
    ["another secret", OTHER, SECRET, false],
    ["the secret in capital letters", SECRET.toUpperCase(), SECRET, false],
  ])("a node that proves %s is accepted: %s, %s, %s", (_, dialling, answering, isHeard) => {
    const { dial, answer, offered } = begun({ dialling, answering });
    expect(codeOf(answer.read(offered))).toBe(isHeard ? "offer" : "UNAUTHENTICATED");
    if (!isHeard) return;
    // The answer is sealed with the proven secret, because the other side may know no other.
    expect(dial.read(say(answer, accept))).toEqual(accept);
    expect(answer.read(say(dial, confirm))).toEqual(confirm);
  });
});

describe("the answering side", () => {
  const plain = (message: HandshakeMessage) => () => encodeHandshake(message);
  const anothers = () => begun({ dialling: OTHER }).offered;

  it.each<[string, () => Uint8Array]>([
    ["nothing", () => Buffer.alloc(0)],
    ["garbage", () => Buffer.from("GET / HTTP/1.1")],
    ["an unsealed offer", plain(offer)],
    ["an unsealed answer", plain(accept)],
    ["an unsealed confirmation", plain(confirm)],
    ["an unsealed refusal", plain(tombstoned)],
    ["an offer sealed with another secret", anothers],
    ["an offer without a nonce", () => changed(begun().offered, { nonce: Buffer.alloc(0) })],
    ["an offer with half a nonce", () => changed(begun().offered, { nonce: Buffer.alloc(16, 1) })],
    ["an offer with the nonce of another one", () => changed(begun().offered, { nonce: nonce() })],
    ["an offer without a proof", () => changed(begun().offered, { proof: Buffer.alloc(0) })],
    ["an offer with the proof of another one", () => changed(begun().offered, { proof: proofOf(begun().offered) })],
    ["the response of another handshake", () => answered().accepted],
    ["the decision of another handshake", () => decided().confirmed],
  ])("the answering side answers %s with an unsealed UNAUTHENTICATED", (_, frame) => {
    const { answer } = begun();
    const read = answer.read(frame()) as Unread;
    expect(codeOf(read)).toBe("UNAUTHENTICATED");
    expect(read.because).not.toHaveProperty("by");
    // This answer is readable for any process, so it must not identify the node.
    const said = Buffer.from(say(answer, read.because)).toString();
    expect(said).toMatch(/^\{"rollcall":"reject","code":"UNAUTHENTICATED","reason":".*settings\.secret/);
    expect(said).not.toMatch(/10\.0|test|7337/);
  });

  it("the answering side gives different reasons for an unsealed offer and one that does not open", () => {
    const reasons = [encodeHandshake(offer), anothers()].map(
      (frame) => (begun().answer.read(frame) as Unread).because.reason,
    );
    expect(reasons).toEqual([
      "the node that responds has a secret and the one that dials has none: set the same settings.secret on every node",
      expect.stringMatching(/no secret in common.*first settings\.secret of the node that dials/),
    ]);
  });

  it("the answering side opens an offer only once", () => {
    const authentication = withSecret(SECRET);
    const offered = say(authentication.dial(undefined), offer);
    expect(authentication.answer(undefined).read(offered)).toEqual(offer);
    expect(codeOf(authentication.answer(undefined).read(offered))).toBe("UNAUTHENTICATED");
  });

  it("the answering side refuses an invalid message of a peer with the secret in a sealed answer", () => {
    for (const said of [Buffer.from("nonsense"), say(withSecret(SECRET).dial(undefined), offer)]) {
      const { dial, answer } = {
        dial: withSecret(SECRET).dial(undefined),
        answer: withSecret(SECRET).answer(undefined),
      };
      const read = answer.read(dial.write(said)) as Unread;
      expect(codeOf(read)).toBe("NOT_UNDERSTOOD");
      expect(dial.read(say(answer, read.because))).toMatchObject({ kind: "reject", code: "NOT_UNDERSTOOD" });
    }
  });

  it.each<[string, (handshake: ReturnType<typeof decided>) => Uint8Array]>([
    ["nothing", () => Buffer.alloc(0)],
    ["an unsealed confirmation", plain(confirm)],
    ["an unsealed refusal", plain(tombstoned)],
    ["the repeated offer", ({ offered }) => offered],
    ["its own answer", ({ accepted }) => accepted],
    ["the offer of another handshake", () => begun().offered],
    ["the decision of another handshake", () => decided().confirmed],
    [
      "the decision with the proof of another one",
      ({ confirmed }) => changed(confirmed, { proof: proofOf(decided().confirmed) }),
    ],
    ["the decision with another body", ({ confirmed }) => changed(confirmed, { body: Buffer.from("{}") })],
  ])("the answering side does not accept %s as the decision", (_, frame) => {
    const handshake = decided();
    expect(codeOf(handshake.answer.read(frame(handshake)))).toBe("UNAUTHENTICATED");
  });

  it("the answering side accepts one decision, and none before its answer", () => {
    const { answer, confirmed } = decided();
    expect(answer.read(confirmed)).toEqual(confirm);
    expect(codeOf(answer.read(confirmed))).toBe("UNAUTHENTICATED");
    const hasty = begun();
    hasty.answer.read(hasty.offered);
    expect(codeOf(hasty.answer.read(confirmed))).toBe("UNAUTHENTICATED");
  });
});

describe("the dialling side", () => {
  it.each<[string, (handshake: ReturnType<typeof answered>) => Uint8Array]>([
    ["nothing", () => Buffer.alloc(0)],
    ["garbage", () => Buffer.from("HTTP/1.1 400 Bad Request")],
    ["an unsealed acceptance", () => encodeHandshake(accept)],
    ["an unsealed refusal that would shut the node down", () => encodeHandshake(tombstoned)],
    ["its own offer", ({ offered }) => offered],
    ["the offer of another node", () => begun().offered],
    ["the response of another handshake", () => answered().accepted],
    ["the response with another nonce", ({ accepted }) => changed(accepted, { nonce: nonce() })],
    ["the response without a nonce", ({ accepted }) => changed(accepted, { nonce: Buffer.alloc(0) })],
    [
      "the response with the proof of another one",
      ({ accepted }) => changed(accepted, { proof: proofOf(answered().accepted) }),
    ],
    ["the response with another body", ({ accepted }) => changed(accepted, { body: Buffer.from("{}") })],
    ["a decision", () => decided().confirmed],
  ])("the dialling side treats %s as the answer of a peer without the secret", (_, frame) => {
    const handshake = answered();
    expect(codeOf(handshake.dial.read(frame(handshake)))).toBe("UNAUTHENTICATED");
  });

  it("the dialling side accepts only UNAUTHENTICATED and CERTIFICATE_REFUSED unsealed", () => {
    const refusal: HandshakeMessage = { kind: "reject", code: "UNAUTHENTICATED", reason: "no" };
    expect(begun().dial.read(encodeHandshake(refusal))).toEqual(refusal);
  });

  it("the dialling side reads nothing before its offer and one answer after it, and decides only after that", () => {
    const { dial, accepted } = answered();
    expect(codeOf(withSecret(SECRET).dial(undefined).read(accepted))).toBe("UNAUTHENTICATED");
    expect(() => say(dial, confirm)).toThrow("before the response");
    expect(dial.read(accepted)).toEqual(accept);
    expect(codeOf(dial.read(accepted))).toBe("UNAUTHENTICATED");
  });
});

describe("a node without a secret", () => {
  it("a node without a secret answers UNAUTHENTICATED and the remedy to a node with one", () => {
    const read = noAuthentication.answer(undefined).read(begun().offered);
    expect(read).toMatchObject({
      because: { code: "UNAUTHENTICATED", reason: expect.stringContaining("the one that responds has none") },
    });
  });

  it("a node without a secret gets the remedy from a node with one", () => {
    const { answer } = begun();
    const plain = noAuthentication.dial(undefined);
    const { because } = answer.read(say(plain, offer)) as Unread;
    expect(plain.read(say(answer, because))).toEqual(because);
  });
});

/** The same frame with other values in some fields. */
function changed(frame: Uint8Array, fields: Partial<Record<"nonce" | "body" | "proof", Uint8Array>>): Uint8Array {
  return encodeHandshake({ ...(decodeHandshake(frame) as HandshakeMessage & { kind: "sealed" }), ...fields });
}

function proofOf(frame: Uint8Array): Uint8Array {
  return (decodeHandshake(frame) as { proof: Uint8Array }).proof;
}
