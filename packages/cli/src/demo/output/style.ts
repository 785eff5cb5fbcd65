import type { ClusterExplanation } from "@rollcall/cluster";

export type { Palette, Style } from "../../terminal/terminal.js";

/** @param nameOf returns the display name of the node at an address */
export type Explain = (explanation: ClusterExplanation, nameOf: (address: string) => string | undefined) => string;
