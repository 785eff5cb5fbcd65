import { addressOf, excerpt } from "@rollcall/core/internal";
import { KEY_LISTS } from "../../../findings/entity-text.js";
import { enumerate } from "../../../findings/text.js";
import type { KeysReport, TypeKeys } from "../../../reports.js";
import { type Child, element } from "./dom.js";

/** Number of keys in each list. */
const SHOWN = 5;

/** The keys that stand out, for each type. */
export function keysView({ missing, types }: KeysReport): Child[] {
  return [
    ...types.map(typeView),
    element(
      "p",
      { class: "quiet" },
      "Calls and times are those of this minute and the one before.",
      missing.length > 0 && ` There are no figures from ${enumerate(missing.map(addressOf))}.`,
    ),
  ];
}

/** Opens the entity. The panel listens for clicks on these. */
export function entityButton(type: string, key: string, text = excerpt(key, 60) || JSON.stringify(key)): HTMLElement {
  const attributes = { type: "button", class: "link", "data-type": type, "data-entity": key };
  return element("button", attributes, element("bdi", {}, text));
}

function typeView(keys: TypeKeys): HTMLElement {
  const lists = KEY_LISTS.filter(({ list }) => keys[list].length > 0).map(({ figure, list, title }) =>
    element(
      "div",
      { "data-key": list },
      element("h4", { class: list === "failing" ? "bad" : "quiet" }, title),
      element(
        "ol",
        {},
        ...keys[list]
          .slice(0, SHOWN)
          .map((each) =>
            element(
              "li",
              { "data-key": each.key },
              entityButton(keys.type, each.key),
              element("span", {}, figure(each)),
            ),
          ),
      ),
    ),
  );
  return element(
    "div",
    { "data-key": keys.type },
    element("h3", {}, keys.type),
    lists.length === 0 ? element("p", {}, "No key stands out.") : element("div", { class: "lists" }, ...lists),
  );
}
