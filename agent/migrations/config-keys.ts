import { existsSync } from 'node:fs'
import { parseDocument } from 'yaml'
import { readConfigText } from '../config/config-text.ts'
import { editConfig } from '../config/edit-config.ts'
import { yamlOptions } from '../config/parse-config.ts'
import { replaceFile } from '../config/replace-file.ts'
import type { ConfigMigration } from './migration.ts'

const removedKey = 'disable-secrets-encryption'

/** `skein install` of 0.3.0 to 0.6.0 stored this flag, although only the start that created the cluster used it. */
export const configKeys: ConfigMigration = {
  name: 'config-keys',
  async migrateConfig(file) {
    if (!existsSync(file)) return
    const { text, hasCrlf } = readConfigText(file)
    const document = parseDocument(text, yamlOptions)
    if (document.errors.length > 0 || !document.has(removedKey)) return
    const edited = editConfig(text, new Map([[removedKey, undefined]]))
    // If the file is read-only, the parser names the line that the administrator must remove.
    await replaceFile(file, hasCrlf ? edited.replaceAll('\n', '\r\n') : edited).catch(() => {})
  },
}
