import { runClientTestsOf } from "../../released/client-tests.js";

// Runs the client tests of the release at this commit against the current code. The list names its files in test/client
// that the first release did not have.
runClientTestsOf("b99b6ff6", ["arguments", "fetch", "token"]);
