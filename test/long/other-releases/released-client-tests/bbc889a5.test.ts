import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("bbc889a5", ["arguments"]);
