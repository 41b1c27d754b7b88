import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("50aa01eb", ["arguments", "fetch", "token"]);
