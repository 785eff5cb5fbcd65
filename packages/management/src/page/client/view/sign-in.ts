import { type Access, AccessError, failureText } from "../net/access.js";
import { byId } from "./dom.js";

/** How long the form waits for the node to check a token, in milliseconds. */
const TIMEOUT_MS = 8_000;

/** Asks for the token when the node wants one. */
export class SignIn {
  readonly #access: Access;
  readonly #onToken: () => void;
  readonly #page = byId("sign-in");
  readonly #field = byId<HTMLInputElement>("token");
  readonly #error = byId("token-error");
  readonly #forget = byId("forget");
  #checking: AbortController | undefined;

  /** @param onToken called when a node has accepted a token */
  constructor(access: Access, onToken: () => void) {
    this.#access = access;
    this.#onToken = onToken;
    byId("token-form").addEventListener("submit", (event) => {
      event.preventDefault();
      void this.#check(this.#field.value.trim());
    });
    this.#forget.addEventListener("click", () => {
      access.forgetToken();
      location.reload();
    });
  }

  /** Signs the operator out, and shows the form with the reason. */
  show(refusal: unknown): void {
    this.#access.forgetToken();
    // The dialog would cover the form, and may show stored values.
    byId<HTMLDialogElement>("entity").close();
    const isFirstVisit = refusal instanceof AccessError && refusal.token === "none";
    this.#error.textContent = isFirstVisit ? "" : failureText(refusal);
    this.#page.hidden = false;
    byId("cluster").hidden = true;
    this.#field.focus();
  }

  hide(): void {
    this.#page.hidden = true;
    this.#field.value = "";
    byId("cluster").hidden = false;
    this.#forget.hidden = !this.#access.hasToken;
  }

  async #check(token: string): Promise<void> {
    // The response for an earlier token must not be taken for the response for this one.
    this.#checking?.abort();
    this.#checking = new AbortController();
    const replaced = this.#checking.signal;
    this.#error.textContent = "";
    try {
      await this.#access.read("members", AbortSignal.any([replaced, AbortSignal.timeout(TIMEOUT_MS)]), token);
    } catch (error) {
      if (!replaced.aborted) this.#error.textContent = failureText(error);
      return;
    }
    this.hide();
    this.#onToken();
  }
}
