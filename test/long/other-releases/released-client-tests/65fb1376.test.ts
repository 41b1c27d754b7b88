import { runClientTestsOf } from "../../../released/client-tests.js";

runClientTestsOf("65fb1376");
