import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("f2b3fb2b", ["arguments", "fetch", "token"]);
