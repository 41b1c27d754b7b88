import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("9f6c8af1", ["arguments", "fetch", "token"]);
