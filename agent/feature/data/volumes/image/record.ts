import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import type { ImageRecord } from './image.ts'
import { succeeds } from './program.ts'

const recordFile = (directory: string): string => join(directory, 'record.json')

/** Unknown fields are kept. Rejects a record that is damaged or of a later format. */
export async function readRecord(directory: string): Promise<ImageRecord> {
  const record = JSON.parse(await readFile(recordFile(directory), 'utf8')) as ImageRecord
  if (record.format > 3) throw new Error(`it has format ${record.format}, which needs a newer release of Skein`)
  const { format, volume, claim, epoch, sizeBytes } = record
  if (typeof volume === 'string' && claim && [format, epoch, sizeBytes].every(Number.isSafeInteger)) return record
  throw new Error('it lacks required fields')
}

export async function writeRecord(directory: string, record: ImageRecord): Promise<void> {
  const text = `${JSON.stringify(record)}\n`
  await writePrivateFile(recordFile(directory), text)
  // Reserves the room of the next temporary file, so that a volume can still be moved away from a full disk.
  await succeeds(writeFile(`${recordFile(directory)}.new`, text, { mode: 0o600 }))
}
