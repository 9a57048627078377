import { GUIDES as PAGES } from "$api";

import type { MessageKey } from "../../lib/messages";

/** Guides to a beacon node with its execution client, by system. docs/install.md has the same. */
export const GUIDES: readonly { system: MessageKey; url: string }[] = [
  { system: "beaconGuide.windows", url: PAGES.windows },
  { system: "beaconGuide.mac", url: PAGES.macos },
  { system: "beaconGuide.linux", url: PAGES.linux },
  { system: "beaconGuide.box", url: PAGES.own_computer },
];
