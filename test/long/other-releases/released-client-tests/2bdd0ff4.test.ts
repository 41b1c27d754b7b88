import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("2bdd0ff4", ["arguments", "fetch", "token"]);
