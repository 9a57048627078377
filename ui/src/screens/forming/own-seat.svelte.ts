import type { OwnSeat } from "$api";

import { textIn } from "../../lib/input";
import { t } from "../../lib/messages";
import type { App } from "../../model/app.svelte";
import { keepDraft } from "../../model/draft.svelte";
import { followSettings, type SettingsModel } from "../../model/settings.svelte";

/** The name and network addresses that the user enters for their own seat in a new cluster, saved as a draft. */
export class OwnSeatInput {
  listen = $state("");
  address = $state("");
  relay = $state("");
  /** The name to use if neither the user nor the node's settings have one. */
  suggestion = $state("");
  /** `null` until the user edits the name, so that the name in the node's settings is the default. */
  #nickname = $state<string | null>(null);
  readonly #settings: SettingsModel;
  readonly #app: App;
  /** Deletes the draft. Call this once the form has been submitted. */
  readonly forget: () => void;

  constructor(app: App) {
    this.#app = app;
    this.#settings = followSettings(app);
    this.forget = keepDraft(
      app,
      "seat",
      () => ({ nickname: this.#nickname, listen: this.listen, address: this.address, relay: this.relay }),
      (draft) => {
        this.#nickname = draft.nickname;
        this.listen = draft.listen;
        this.address = draft.address;
        this.relay = draft.relay;
      },
    );
  }

  get nickname(): string {
    return this.#nickname ?? textIn(this.#settings.reply?.settings.nickname ?? "") ?? this.suggestion;
  }

  set nickname(nickname: string) {
    this.#nickname = nickname;
  }

  get busy(): boolean {
    return this.#settings.busy;
  }

  /**
   * Saves the name in the node's settings, unless the node already has a cluster. If that fails, the setup step that
   * asks for a name stays open.
   */
  async keepName(): Promise<void> {
    const { nickname } = this.seat;
    if (this.#app.node.hasClusters || nickname === this.#settings.reply?.settings.nickname) return;
    await this.#settings.change({ nickname });
  }

  /** Describes what the other operators will be able to see about this node. Empty until the node has replied. */
  get announcement(): string {
    const seen = this.#settings.reply?.operators_see ?? "";
    return seen === "" ? "" : `${seen} ${t("disclosure.turnOff")}`;
  }

  /** Whether the node can plan a cluster on `network`. Any is allowed until the settings have loaded. */
  canPlan(network: string): boolean {
    return this.#settings.reply?.networks.includes(network) ?? true;
  }

  /** A message about what's still missing, or `null` if the input is complete. */
  get missing(): string | null {
    return this.nickname.trim() === "" ? this.#app.ownComputers.t("forming.needsNickname") : null;
  }

  get seat(): OwnSeat {
    return {
      nickname: this.nickname.trim(),
      listen: textIn(this.listen),
      address: textIn(this.address),
      relay: textIn(this.relay),
    };
  }
}
