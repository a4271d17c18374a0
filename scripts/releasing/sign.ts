/** Signs with ssh-keygen, so that the key can have a passphrase or be held by ssh-agent. */

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { manifestName, measureFile, parseManifest, type ReleaseFile } from '../../agent/release/manifest.ts'
import { parseSigningKey, type SigningKey, signatureNamespace, verifySignature } from '../../agent/release/signature.ts'

const checksumsName = 'SHA256SUMS'

export interface UnsignedRelease {
  /** Contains the files, and receives the manifest, the checksums and their signatures. */
  folder: string
  /** A private key, or the `.pub` file of a key in ssh-agent. */
  keyFile: string
  version: string
  commit: string
  files: Pick<ReleaseFile, 'name' | 'kind' | 'target'>[]
}

/** Reads the public key. Call it before building, so that a wrong key is reported immediately. */
export function readSigningKey(keyFile: string): SigningKey {
  if (!Bun.which('ssh-keygen')) throw new Error('signing needs ssh-keygen; install the package openssh-client')
  if (!existsSync(keyFile)) throw new Error(`${keyFile} does not exist; create a key with: ssh-keygen -t ed25519`)
  const file = keyFile.endsWith('.pub') ? keyFile : `${keyFile}.pub`
  if (existsSync(file)) return parseSigningKey(readFileSync(file, 'utf8'))
  const { success, stdout, stderr } = Bun.spawnSync(['ssh-keygen', '-y', '-P', '', '-f', keyFile])
  if (success) return parseSigningKey(stdout.toString())
  const expected = `${keyFile} must be a whole private key, and needs ${file} beside it if it has a passphrase`
  throw new Error(`${expected}: ${stderr.toString().trim()}`)
}

/** Writes `release.json`, `SHA256SUMS` and a `.sig` file for each, and verifies the signatures as a node would. */
export async function signRelease({ folder, keyFile, version, commit, files }: UnsignedRelease): Promise<SigningKey> {
  const key = readSigningKey(keyFile)
  const measured = await Promise.all(
    files.map(async ({ name, kind, target }) => ({ name, kind, target, ...(await measureFile(join(folder, name))) })),
  )
  // install.sh has no JSON parser. It relies on this layout, with one field per line.
  const manifest = `${JSON.stringify({ format: 1, version, commit, files: measured }, undefined, 2)}\n`
  parseManifest(manifest)
  const texts = new Map([
    [join(folder, manifestName), manifest],
    [join(folder, checksumsName), measured.map(({ name, sha256 }) => `${sha256}  ${name}\n`).join('')],
  ])
  for (const [path, text] of texts) {
    // ssh-keygen would ask before replacing it.
    rmSync(`${path}.sig`, { force: true })
    writeFileSync(path, text)
  }
  const command = ['ssh-keygen', '-q', '-Y', 'sign', '-n', signatureNamespace, '-f', keyFile, ...texts.keys()]
  const { success, stderr } = Bun.spawnSync(command, { stdin: 'inherit' })
  if (!success) throw new Error(`cannot sign with ${keyFile}: ${stderr.toString().trim()}`)
  for (const [path, text] of texts) verifySignature(text, readFileSync(`${path}.sig`, 'utf8'), [key])
  return key
}
