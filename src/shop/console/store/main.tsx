import { render } from "preact";
import { escapeInvisibleText } from "../../../tools/console/escape-invisible.js";
import { countGesturesOnce } from "../../../tools/console/gestures.js";
import { keepFocus } from "../../../tools/console/keep-focus.js";
import { readAgainOnReturn } from "../../../tools/console/read-again.js";
import { StoreCalls } from "./calls.js";
import { StoreApp } from "./store-app.js";
import "../../../tools/console/style/base.css";
import "./store.css";

/** The entry point of a store's till. This call makes invisible characters in users' text visible. */
escapeInvisibleText();
keepFocus();
countGesturesOnce();
readAgainOnReturn();
render(<StoreApp calls={new StoreCalls(new URL("api/", location.href).href)} />, document.body);
