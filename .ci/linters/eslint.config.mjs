import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { rules: { eqeqeq: ["error", "smart"], "no-var": "error", "prefer-const": "error" } },
  // The tests of the dashboard run in Node.js, and send functions to the browser.
  { files: ["**/wwwroot/**", "tests/**/Dashboard/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["**/wwwroot/**"], languageOptions: { globals: globals.node } },
];
