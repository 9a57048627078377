import type { Attachment } from "svelte/attachments";

/** Gives the focus to the text that has replaced a button, so that screen readers read it. */
export const focused: Attachment<HTMLElement> = (element) => {
  element.focus();
};
