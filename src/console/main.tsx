// Imported first, so that a plugin's styles can override these.
import "./style/base.css";
import "./style/frame.css";
import "./style/content.css";
import "./style/forms.css";
import "./style/table.css";
import "./style/report.css";
import { render } from "preact";
import { Connection } from "./api/connection.js";
import { App } from "./app.js";
import { showHiddenCharacters } from "./escape-invisible.js";
import { keepKeyForTab } from "./session-key.js";

showHiddenCharacters();
// The page is at …/console/ and the API is next to it, under whatever path a proxy mounts the node.
const connection = new Connection(new URL("..", location.href).href);
keepKeyForTab(connection);
render(<App connection={connection} />, document.body);
