// ESLint's recommended rules. The console runs in a browser, everything else in Node.js.
const js = require('@eslint/js');
const globals = require('globals');

const browserFiles = ['control/api/console/**/*.{js,mjs}'];

module.exports = [
  js.configs.recommended,
  { files: ['**/!(*.*)'] }, // scripts without an extension
  { files: browserFiles, languageOptions: { globals: globals.browser } },
  { ignores: browserFiles, languageOptions: { globals: globals.node } },
];
