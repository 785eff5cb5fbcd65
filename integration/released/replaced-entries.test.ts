import { expect, it } from "vitest";
import { FIFTH_RELEASE } from "./releases.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";
import { WalletWorld } from "./support/wallet-world.ts";
import { NOTES, type WalletNode } from "./support/wallets.ts";

const release = await findRelease(FIFTH_RELEASE);
const ada = ({ wallets }: WalletNode) => wallets.get("ada");

it.for(["leaves", "crashes at once"])(
  `a replaced entry outlasts a rollback to ${FIFTH_RELEASE} if its owner %s`,
  async (end) => {
    await using world = await WalletWorld.create();
    const { clock } = world;
    const first = await world.add(release);
    await clock.settle(ada(first).note(NOTES));
    const current = await world.replace(first, TODAY);
    const stop = () => (end === "leaves" ? current.system.shutdown() : world.kill(current.system));
    await clock.settle(ada(current).blankNote(3).then(stop));
    await clock.advance(60_000);

    const old = await world.add(release);
    await clock.settle(ada(old).note(NOTES));
    const expected = [...NOTES.with(3, ""), ...NOTES];
    // That release shows the earlier entry if the page has not been written again yet.
    expect((await clock.settle(ada(old).notes())).with(3, "")).toEqual(expected);
    expect(await clock.settle(ada(await world.replace(old, TODAY)).notes())).toEqual(expected);
  },
);
