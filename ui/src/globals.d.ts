/** Version of this build. */
declare const __APP_VERSION__: string;
/** The texts that the app shares with the CLI, by key. */
declare const __COMMON_TEXTS__: Record<string, string>;
/** Whether this build contains the fake node. */
declare const __FAKE__: boolean;
/** Whether this build may connect to a node's development socket. */
declare const __DEV_WS__: boolean;
