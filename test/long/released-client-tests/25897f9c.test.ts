import { runClientTestsOf } from "../../released/client-tests.js";

// Runs the client tests of the release at this commit against the current code. The first list names its files that
// the first release did not have, and the second those in test/long/client.
runClientTestsOf("25897f9c", ["arguments", "fetch", "token"], ["many-draws", "token"]);
