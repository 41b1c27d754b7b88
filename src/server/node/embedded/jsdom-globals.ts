import { setImmediate } from "node:timers";
import { TextDecoder, TextEncoder } from "node:util";

// Jest's jsdom environment hides these globals, and libraries need them as they load. So import this file first.
for (const [name, value] of Object.entries({ setImmediate, TextDecoder, TextEncoder })) {
  if (Reflect.get(globalThis, name) === undefined) Reflect.set(globalThis, name, value);
}
