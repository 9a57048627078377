import { vitePreprocess } from "@sveltejs/vite-plugin-svelte";

export default {
  preprocess: vitePreprocess(),
  compilerOptions: {
    runes: true,
    // Only tools for development read the version of Svelte from the page.
    discloseVersion: false,
    // Every component repeats the name of its own class in the scripts, which have a limit of size.
    cssHash: ({ hash, css }) => `_${hash(css).slice(0, 5)}`,
  },
};
