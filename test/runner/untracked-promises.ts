// Imported before tap. tap tracks every promise with an async hook, only to tell which test an uncaught error came from,
// which slows down every node in this process. Without the hook, such an error fails the file.
import hooks from "node:async_hooks";
import { syncBuiltinESMExports } from "node:module";

const { createHook } = hooks;

hooks.createHook = () => {
  hooks.createHook = createHook;
  syncBuiltinESMExports();
  const hook: hooks.AsyncHook = { enable: () => hook, disable: () => hook };
  return hook;
};
syncBuiltinESMExports();
