/** Reads passwords, tokens and keys from files, however an editor saved them. Errors quote no content, and no path that may be the secret itself. */
import { createReadStream } from 'node:fs'
import { decodeText } from '../../../mesh/file/decode-text.ts'
import { readPrivateBytes } from '../../../mesh/identity/private-file.ts'
import { CommandError } from '../command.ts'

/** More than a bundle of all public CAs. */
const maxBytes = 2 ** 20

function textOf(bytes: Buffer, what: string): string {
  const { text } = decodeText(bytes)
  if (text.includes('\0'))
    throw new CommandError(`${what} contains zero bytes, so it is damaged or not text: save it as UTF-8`)
  return text
}

/**
 * The whole text, with `\n` as line end.
 * @param path `-` for standard input
 * @param flag names the file in errors
 */
export async function readSecretText(path: string, flag: string): Promise<string> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  try {
    for await (const chunk of path === '-' ? process.stdin : createReadStream(path)) {
      chunks.push(chunk)
      sizeBytes += chunk.length
      if (sizeBytes > maxBytes) break
    }
  } catch (error) {
    throw new CommandError(`cannot read the file of ${flag} (${(error as Error).message.split(',')[0]})`)
  }
  if (sizeBytes > maxBytes)
    throw new CommandError(`the file of ${flag} is larger than 1 MiB: name the file that has only the secret`)
  return textOf(Buffer.concat(chunks), `the file of ${flag}`)
}

/** The file's only line, apart from blank lines and comments. A single line is never a comment, because a password may begin with `#`. */
export async function readSecretLine(path: string, flag: string): Promise<string> {
  const lines = (await readSecretText(path, flag)).split('\n').filter((line) => line.trim() !== '')
  const values = lines.length > 1 ? lines.filter((line) => !line.trimStart().startsWith('#')) : lines
  if (values.length === 1) return values[0]!
  const problem = values.length === 0 ? 'has no value' : `has ${values.length} lines`
  throw new CommandError(`the file of ${flag} ${problem}: keep one line with the value, and begin any note with #`)
}

/** For a file that a node reads by itself. Undefined if it does not exist. Throws if others may read or write it. */
export async function readPrivateText(path: string): Promise<string | undefined> {
  const bytes = await readPrivateBytes(path)
  return bytes && textOf(bytes, path)
}
