import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("825b8bbd", ["arguments", "fetch", "token"]);
