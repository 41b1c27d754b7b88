import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("a4c1f07f", ["arguments", "fetch", "token"]);
