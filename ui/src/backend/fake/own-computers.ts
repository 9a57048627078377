import { OwnSeats } from "../../model/own-computers.svelte";
import { Failure, type SeatCommand, type SeatCommandRequest } from "../backend";
import { PLAN } from "./forming";
import type { World } from "./world";

/** Gives all seats of the fake plan and clusters to the user, for a scenario with the prefix `own:`. A server has taken seat 2. */
export function markOwnSeats({ clusters }: World): void {
  for (const { name } of clusters) new OwnSeats(localStorage).mark({ ...PLAN, name }, [2, 3, 4]);
  new OwnSeats(localStorage).mark(PLAN, [2, 3, 4]);
  new OwnSeats(localStorage, "sam@attic").markTaken(PLAN, 2);
}

/** Imitates `src-tauri/src/seat_command.rs`, with a shorter command. */
export function fakeSeatCommand({ link, seat, beacon_node: url }: SeatCommandRequest): Promise<SeatCommand> {
  if (url?.startsWith("http") === false) {
    const remedy = "Enter a URL such as http://127.0.0.1:5052, without spaces or quotes.";
    return Promise.reject(
      new Failure({ code: "value_refused", message: "That value isn't valid.", stake: "", remedy, details: null }),
    );
  }
  const steps = [
    "hearth prepare-service",
    "sudo systemctl enable --now hearth@$USER",
    ...(url === null ? [] : [`hearth config set beacon-nodes '${url}'`]),
    `hearth cluster join '${link}' --nickname 'Computer ${seat}'`,
  ];
  return Promise.resolve({ link, command: steps.join(" && ") });
}
