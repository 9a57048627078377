import type { OldClientReply, OldClientRequest, OldClientView } from "$api";

import { Failure } from "../backend";

const OLD_FEE_RECIPIENT = "0x52908400098527886E0F7030069857D2E4169EE7";
/** How many requests a block stays ahead, and how many checks the owner needs for each step by hand. */
const WAIT = 2;

const UNTOUCHED: OldClientView = {
  step: "in_client",
  obstacle: "The old client still has the keys.",
  address: null,
  needs_token: false,
  fee_recipient: null,
  graffiti: null,
  copy: null,
  has_copy: false,
  history: null,
  can_put_back: false,
  is_stated_gone: false,
};

/**
 * A Lighthouse whose Keymanager API is on. Its owner restarts it when asked to. Without the API, they delete the keys
 * by hand once there is a copy, unless the keystores came from a folder that Hearth can't check, such as `prysm`.
 */
export class FakeOldClient {
  view = UNTOUCHED;
  /** The folder from which keystores were last opened. Empty if the app sent them. */
  folder = "/home/sam/.lighthouse/hoodi";
  #waited = 0;

  act(request: OldClientRequest): OldClientReply {
    const reply = this.#answer(request);
    return { found: [], how_to_enable: null, block_ahead: null, path: null, ...reply, client: this.view };
  }

  /** Refuses unless the keys are gone. They can't be put back afterward. */
  release(): void {
    if (this.view.step !== "removed") throw refusal("Remove the keys from the old validator client.");
    this.#set({ can_put_back: false });
  }

  #answer(request: OldClientRequest): Partial<OldClientReply> {
    switch (request.action) {
      case "find":
        return {
          found: [
            {
              program: "Lighthouse",
              address: "http://127.0.0.1:5062",
              token_file: "/home/sam/.lighthouse/hoodi/validators/api-token.txt",
            },
          ],
          how_to_enable: "Start Lighthouse's validator client with --http.",
        };
      case "connect":
        if (request.access.token === "wrong") throw refusal("The old client rejected the token. Check the token.");
        return this.#set({ address: request.access.address, fee_recipient: OLD_FEE_RECIPIENT, graffiti: "Sam's node" });
      case "write_copy":
        return { path: this.folder === "" ? `${request.folder}/hearth-key-copy.zip` : request.folder };
      case "reopen_copy":
        return this.#set({ copy: request.folder, has_copy: true });
      case "check_blocks":
        return {};
      case "delete":
        if (!this.#hasWaited()) return { block_ahead: "Validator 1234567 proposes a block in 2 minutes." };
        return this.#set({
          step: "stop_client",
          obstacle: "The keys were deleted. Now stop the old client.",
          history: "/home/sam/.hearth/old-clients/history",
          can_put_back: true,
        });
      case "client_stopped":
        return this.#set({ step: "start_client", obstacle: "Start the old client again." });
      case "state_gone":
        return this.#set({ step: "removed", obstacle: null, is_stated_gone: true });
      case "check":
        return this.#check();
      case "put_back":
        return this.#set({ step: "in_client", obstacle: UNTOUCHED.obstacle, history: null, can_put_back: false });
    }
  }

  #check(): Partial<OldClientReply> {
    const { step, address, has_copy } = this.view;
    if (step === "removed" || step === "stop_client") return {};
    if (step === "in_client" && (address !== null || !has_copy)) return {};
    if (address === null && !this.folder.includes("lighthouse"))
      return this.#set({ obstacle: "Hearth can't tell whether the keys are gone. Turn on the Keymanager API." });
    if (!this.#hasWaited()) return {};
    return this.#set({ step: "removed", obstacle: null });
  }

  #hasWaited(): boolean {
    this.#waited = (this.#waited + 1) % (WAIT + 1);
    return this.#waited === 0;
  }

  #set(change: Partial<OldClientView>): Partial<OldClientReply> {
    this.view = { ...this.view, ...change };
    return {};
  }
}

function refusal(remedy: string): Failure {
  return new Failure({
    code: "value_refused",
    message: "Your input wasn't accepted.",
    stake: "Nothing was changed. The node is running as before.",
    remedy,
    details: null,
  });
}
