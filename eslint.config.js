// Settings of the row lint-javascript. The row checks every JavaScript file that is not ignored here.
const js = require('@eslint/js')
const globals = require('globals')

const browserFiles = ['internal/admin/console/static/**/*.js']

module.exports = [
  { ignores: ['.clients/', '.kafka/', 'out/'] },
  // This file is older than the linter, and stays as it is. Do not add to the list.
  { ignores: ['internal/e2e/clients/kafkajs.js'] },
  js.configs.recommended,
  { files: ['**/*.js'], languageOptions: { sourceType: 'commonjs' } },
  { ignores: browserFiles, languageOptions: { globals: globals.node } },
  { files: browserFiles, languageOptions: { sourceType: 'script', globals: globals.browser } },
]
