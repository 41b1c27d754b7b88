import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("682ae825", ["arguments", "fetch"]);
