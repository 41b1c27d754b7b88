import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("5ee0bec9", ["arguments", "fetch", "token"]);
