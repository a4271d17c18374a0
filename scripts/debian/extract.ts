/** Unpacks Debian packages without dpkg. A package is an ar archive, and its member `data.tar.*` has the files. */

import { mkdirSync, readFileSync } from 'node:fs'
import { decompressSync } from '@napi-rs/lzma/xz'

const magicBytes = 8
const headerBytes = 60

const decompressors: Record<string, (packed: Buffer<ArrayBuffer>) => Uint8Array> = {
  'data.tar': (plain) => plain,
  'data.tar.gz': (packed) => Bun.gunzipSync(packed),
  'data.tar.xz': (packed) => decompressSync(packed),
  'data.tar.zst': (packed) => Bun.zstdDecompressSync(packed),
}

function readData(file: string): Uint8Array {
  const archive = readFileSync(file)
  for (let at = magicBytes; at + headerBytes <= archive.length;) {
    const name = archive.toString('latin1', at, at + 16).replace(/\/? *$/, '')
    const sizeBytes = Number(archive.toString('latin1', at + 48, at + 58))
    at += headerBytes
    if (Object.hasOwn(decompressors, name)) return decompressors[name]!(archive.subarray(at, at + sizeBytes))
    at += sizeBytes + (sizeBytes % 2)
  }
  throw new Error(`${file} is not a Debian package`)
}

/** Adds the package's files to `directory`. They belong to the calling user. */
export function extractPackage(file: string, directory: string): void {
  mkdirSync(directory, { recursive: true })
  const tar = ['tar', '--extract', '--no-same-owner', '--preserve-permissions', '--file=-', '--directory', directory]
  const { success, stderr } = Bun.spawnSync(tar, { stdin: readData(file), stderr: 'pipe' })
  if (!success) throw new Error(`cannot unpack ${file}: ${stderr.toString().trim()}`)
}
