import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("6d796750", ["arguments", "fetch", "token"]);
