import { type DiscoveryError, isDiscoveryError } from "@rollcall/core";
import { expect, it } from "vitest";
import { Authority } from "../../certificates.ts";
import { idOf } from "../numbers.ts";
import type { Registry } from "../registry.ts";
import { RegistryFixture } from "../registry-fixture.ts";

/** The error of an operation that has to fail. */
async function failureOf(asking: Promise<unknown>): Promise<DiscoveryError> {
  const outcome = await asking.then(
    () => "success",
    (error: unknown) => error,
  );
  if (!isDiscoveryError(outcome)) throw new Error(`Expected a DiscoveryError, got ${outcome}`);
  return outcome;
}

/** The text of an error, including its causes. */
function inAll(error: unknown): string {
  if (!(error instanceof Error)) return JSON.stringify(error) ?? "";
  return [error.message, error.stack, JSON.stringify(error), inAll(error.cause)].join("\n");
}

export function credentials(registry: Registry): void {
  const { without = {} } = registry;

  if (without.accounts === undefined)
    it("uses rotated credentials without losing an instance, and the old ones are refused", async ({
      onTestFinished,
    }) => {
      const fixture = await RegistryFixture.begin(registry, onTestFinished, { accounts: true });
      const old = fixture.server.accounts().full;
      await fixture.put([1, 2]);
      const subscriber = fixture.follow({ account: () => fixture.server.accounts().full });
      await fixture.announce(3, { account: () => fixture.server.accounts().full });
      await subscriber.lists([1, 2, 3]);

      await fixture.server.rotate();
      fixture.proxy.reset();

      await fixture.put([4]);
      await subscriber.lists([1, 2, 3, 4]);
      expect(subscriber.dropped([1, 2])).toEqual([]);
      const refusal = await failureOf(fixture.lookup({ account: old }));
      expect([refusal.code, refusal.retryable]).toEqual(["UNAUTHENTICATED", false]);
      expect(inAll(refusal)).not.toContain(old.secret);
    });

  if (without.accounts === undefined)
    it("accepts a secret from a file with a byte order mark and a line end", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(registry, onTestFinished, { accounts: true });
      await fixture.put([1]);
      const { full } = fixture.server.accounts();
      const account = { ...full, secret: `\uFEFF${full.secret}\r\n` };
      for (const access of [{ account }, { account: () => account }]) {
        expect(await fixture.lookup(access)).toMatchObject([{ id: idOf(1) }]);
      }
    });

  if (without.accounts === undefined)
    it("reports missing and wrong credentials without exposing a secret", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(registry, onTestFinished, { accounts: true });
      const { full } = fixture.server.accounts();
      const wrong = { ...full, secret: "sesame-open-4711" };
      for (const access of [{ account: wrong }, {}]) {
        const asks = [() => fixture.lookup(access), () => fixture.announce(1, access)];
        for (const ask of without.announce === undefined ? asks : asks.slice(0, 1)) {
          const error = await failureOf(ask());
          expect(["UNAUTHENTICATED", "FORBIDDEN"]).toContain(error.code);
          expect(error.retryable).toBe(false);
          expect(inAll(error)).not.toContain(wrong.secret);
        }
      }
    });

  if (without.accounts === undefined)
    it("names a missing permission in the error", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(registry, onTestFinished, { accounts: true });
      const { powerless } = fixture.server.accounts();
      const reading = await failureOf(fixture.lookup({ account: powerless }));
      expect(reading.code).toBe("FORBIDDEN");
      expect(reading.message).toMatch(registry.permissions.lookup);
      expect(inAll(reading)).not.toContain(powerless.secret);
      if (without.announce === undefined) {
        const writing = await failureOf(fixture.announce(1, { account: powerless }));
        expect(writing.code).toBe("FORBIDDEN");
        expect(writing.message).toMatch(registry.permissions.announce);
        expect(inAll(writing)).not.toContain(powerless.secret);
      }
      const subscriber = fixture.follow({ account: powerless });
      expect((await subscriber.noticesTrouble()).code).toBe("FORBIDDEN");
    });

  if (without.tls === undefined)
    it("reports a certificate of an untrusted authority with advice", async ({ onTestFinished }) => {
      const [ours, other] = [await Authority.create(onTestFinished), await Authority.create(onTestFinished)];
      const { certificateFile, keyFile } = await ours.issue("server");
      const tls = { ca: ours.certificateFile, certificate: certificateFile, key: keyFile };
      const fixture = await RegistryFixture.begin(registry, onTestFinished, { tls });
      await fixture.put([1]);

      const { code, retryable, message } = await failureOf(fixture.lookup({ ca: other.certificate }));

      expect([code, retryable]).toEqual(["MISCONFIGURED", false]);
      expect(message).toMatch(/certificate.*\bca\b/s);
      expect(await fixture.lookup({ ca: ours.certificate })).toMatchObject([{ id: idOf(1) }]);
    });
}
