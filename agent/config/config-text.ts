import { readFileSync, statSync } from 'node:fs'
import { type DecodedText, decodeText } from '../../mesh/file/decode-text.ts'
import { ConfigError } from './setting.ts'

const maxFileBytes = 256 * 1024

export type ConfigText = DecodedText

/** Throws ConfigError unless the file is a small text file. */
export function readConfigText(file: string): ConfigText {
  const stat = statSync(file)
  if (stat.isDirectory()) throw new ConfigError(`${file} is a directory: name a YAML file`)
  const isNull = stat.isCharacterDevice() && stat.rdev === statSync('/dev/null').rdev
  if (!stat.isFile() && !isNull) throw new ConfigError(`${file} is not a regular file: name a YAML file`)
  if (stat.size > maxFileBytes) throw new ConfigError(`${file} is larger than 256 KiB, the limit for a configuration`)
  const decoded = decodeText(readFileSync(file))
  if (decoded.text.includes('\0')) {
    throw new ConfigError(`${file} contains zero bytes: it is damaged or not a text file. Save it as UTF-8`)
  }
  return decoded
}
