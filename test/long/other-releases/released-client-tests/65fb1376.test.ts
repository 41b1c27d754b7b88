import { runClientTestsOf } from "../../../released/client-tests.js";

// Runs the client tests of the release at this commit against the current code.
runClientTestsOf("65fb1376");
