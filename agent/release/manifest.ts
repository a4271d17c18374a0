/** A release is a directory with `release.json`, its signature, and the files that `release.json` lists. */

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { ReleaseError } from './release-error.ts'
import { type SigningKey, verifySignature } from './signature.ts'

export const manifestName = 'release.json'
export const signatureName = `${manifestName}.sig`
export const maxManifestBytes = 64 * 1024

export interface ReleaseFile {
  /** A file name without a directory. */
  name: string
  /** `executable`, `client`, `deb`, `sbom`, `installer`, `key` or `inputs`. Later releases may add kinds. */
  kind: string
  /** Such as `linux-x64` or `darwin-arm64`. Absent if the file suits every architecture. */
  target?: string
  sizeBytes: number
  sha256: string
}

/** Older nodes read the manifests of newer releases, so unknown fields are ignored. */
export interface ReleaseManifest {
  format: 1
  version: string
  commit: string
  files: ReleaseFile[]
}

const matches = (value: unknown, pattern: RegExp): boolean => typeof value === 'string' && pattern.test(value)
const plainName = /^[A-Za-z0-9][\w.+~-]{0,127}$/

function isFile(file: Partial<ReleaseFile> | null): boolean {
  const { name, kind, target = 'any', sizeBytes = -1, sha256 } = file ?? {}
  const hasNames = [name, kind, target].every((value) => matches(value, plainName))
  return hasNames && Number.isSafeInteger(sizeBytes) && sizeBytes >= 0 && matches(sha256, /^[0-9a-f]{64}$/)
}

/** Checks only the structure. Use `verifyRelease` before acting on a manifest. */
export function parseManifest(text: string): ReleaseManifest {
  const invalid = (reason: string) => new ReleaseError('invalid-manifest', `${manifestName} ${reason}`)
  if (Buffer.byteLength(text) > maxManifestBytes) throw invalid(`is larger than ${maxManifestBytes} bytes`)
  let manifest: ReleaseManifest
  try {
    manifest = JSON.parse(text) ?? {}
  } catch {
    throw invalid('is not JSON; check the location of the release')
  }
  const { format, version, commit, files } = manifest
  if (format !== 1) throw invalid('has a format that this version cannot read; upgrade to an earlier release first')
  if (!matches(version, /^\d{1,9}\.\d{1,9}\.\d{1,9}(?:[-+][\w.+-]{1,64})?$/)) throw invalid('has no valid version')
  if (!matches(commit, plainName)) throw invalid('has no valid commit')
  if (!Array.isArray(files) || !files.every(isFile)) {
    throw invalid('must list each file with a plain name, a kind, a size and a SHA-256 checksum')
  }
  const targets = files.filter(({ kind }) => kind === 'executable').map(({ target }) => target)
  if (targets.length === 0 || targets.includes(undefined) || new Set(targets).size < targets.length) {
    throw invalid('must list exactly one executable for each of its architectures')
  }
  if (new Set(files.map(({ name }) => name)).size < files.length) throw invalid('lists a file twice')
  return manifest
}

/** Takes the exact text of the manifest and of its signature. Throws a ReleaseError unless a trusted key signed it. */
export function verifyRelease(
  text: string,
  signature: string,
  trusted: readonly SigningKey[],
): { manifest: ReleaseManifest; signer: SigningKey } {
  const signer = verifySignature(text, signature, trusted)
  return { manifest: parseManifest(text), signer }
}

/** Throws a ReleaseError if the release was not built for `target`. */
export function executableFor({ files, version }: ReleaseManifest, target: string): ReleaseFile {
  const file = files.find((file) => file.kind === 'executable' && file.target === target)
  if (!file) throw new ReleaseError('missing-target', `release ${version} has no executable for ${target}`)
  return file
}

type Content = Pick<ReleaseFile, 'sizeBytes' | 'sha256'>

/** Streams the file, because an executable is larger than the memory that a node should use. */
export async function measureFile(path: string): Promise<Content> {
  const hash = createHash('sha256')
  let sizeBytes = 0
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    hash.update(chunk)
    sizeBytes += chunk.length
  }
  return { sizeBytes, sha256: hash.digest('hex') }
}

/** Throws a ReleaseError unless the file at `path` has the expected size and checksum. */
export async function verifyFile(path: string, expected: Content): Promise<void> {
  const { sizeBytes, sha256 } = await measureFile(path)
  const wrong = (reason: string) => new ReleaseError('wrong-content', `${path} ${reason}; download it again`)
  if (sizeBytes !== expected.sizeBytes) throw wrong(`has ${sizeBytes} bytes instead of ${expected.sizeBytes}`)
  if (sha256 !== expected.sha256) throw wrong('does not have the checksum that was signed')
}
