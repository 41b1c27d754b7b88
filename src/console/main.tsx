// First, so that a plugin's styles override them.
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
// The page stands at …/console/: the API is beside it, below whatever path a proxy has put the node.
const connection = new Connection(new URL("..", location.href).href);
keepKeyForTab(connection);
render(<App connection={connection} />, document.body);
