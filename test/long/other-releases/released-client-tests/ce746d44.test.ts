import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("ce746d44", ["arguments", "fetch", "token"]);
