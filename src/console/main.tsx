// First, so that a guest's styles override them.
import "./style/base.css";
import "./style/frame.css";
import "./style/content.css";
import "./style/forms.css";
import "./style/table.css";
import "./style/report.css";
import { render } from "preact";
import { App } from "./app.js";
import { Connection } from "./connection.js";
import { keepKeyForTab } from "./tab-key.js";
import { showHiddenCharacters } from "./visible-vnodes.js";

showHiddenCharacters();
// The page stands at …/console/: the API is beside it, below whatever path a proxy has put the node.
const connection = new Connection(new URL("..", location.href).href);
keepKeyForTab(connection);
render(<App connection={connection} />, document.body);
