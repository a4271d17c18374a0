/** Packs the runtime payload from Debian packages and Go modules: `dist/payload-TARGET.tar.zst` and `.json` beside it. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { birdArchive } from '../../agent/payload/bird-program.ts'
import { filesystemArchive } from '../../agent/payload/filesystem-programs.ts'
import { manifestPath, type PayloadManifest, type PayloadPackage } from '../../agent/payload/manifest.ts'
import { proxyArchive } from '../../agent/payload/proxy-program.ts'
import { resticArchive } from '../../agent/payload/restic-program.ts'
import { writeTar } from '../../agent/payload/tar.ts'
import { readFilled, replaceFile, sha256 } from '../inputs/cache.ts'
import { fetchLocked, unpackedPackages } from '../inputs/locked-packages.ts'
import { type GoPin, goPins, resticPin, runtimeGoPins } from './go-pins.ts'
import { buildGoProgram } from './go-programs.ts'
import { withOlderGlibc } from './older-glibc.ts'
import {
  birdPins,
  birdSharedPins,
  debianNames,
  fileServerPins,
  filesystemPins,
  filesystemSharedPins,
  type PackagePin,
  payloadPackages,
  proxyPins,
  runtimePins,
  type Target,
} from './packages.ts'

/** `file` is a Debian package, or the directory of a Go build. */
export type PayloadSource = PayloadPackage & { file: string }

interface PackedFile {
  path: string
  mode: number
  content: Uint8Array
}

/** A package's files as Debian has them, and its licence. */
export function extract(pin: PackagePin, packages: PayloadSource[], target: Target) {
  const { triplet, loader } = debianNames[target]
  const folder = unpackedPackages(packages.filter(({ name }) => name === pin.name || name === pin.licenceIn))
  const files = Object.entries(pin.files).map(([path, source]) => ({
    path,
    mode: path.startsWith('bin/') ? 0o755 : 0o644,
    content: readFilled(folder, source.replace('{triplet}', triplet).replace('{loader}', loader)),
  }))
  const content = readFilled(folder, `usr/share/doc/${pin.name}/copyright`)
  return { files, licence: { path: `licences/${pin.name}`, mode: 0o644, content } }
}

function readBuilt(pin: GoPin, packages: PayloadSource[]): ReturnType<typeof extract> {
  const { file: folder } = packages.find(({ name }) => name === pin.name)!
  return {
    files: pin.programs.map(({ name }) => ({
      path: `${pin.folder ?? 'bin'}/${name}`,
      mode: 0o755,
      content: readFilled(folder, name),
    })),
    licence: { path: `licences/${pin.name}`, mode: 0o644, content: readFilled(folder, 'licence') },
  }
}

/** Every build packs the nested archives to learn the checksum: a level that takes about a second. */
export const nestedLevel = (packages: PayloadSource[]): number => (isDemo(packages) ? demoLevel : 10)

function packUnchanged(pins: PackagePin[], packages: PayloadSource[], target: Target): Uint8Array {
  const files = pins.flatMap((pin) => extract(pin, packages, target).files)
  return Bun.zstdCompressSync(writeTar(files), { level: nestedLevel(packages) })
}

/** The demo's build has no restic. */
export const isDemo = (packages: PayloadSource[]): boolean => !packages.some(({ name }) => name === resticPin.name)

function resticFiles(packages: PayloadSource[]): PackedFile[] {
  if (isDemo(packages)) return []
  const { files, licence } = readBuilt(resticPin, packages)
  const content = Bun.zstdCompressSync(writeTar(files), { level: nestedLevel(packages) })
  return [{ path: resticArchive, mode: 0o644, content }, licence]
}

function payloadFiles(packages: PayloadSource[], target: Target): PackedFile[] {
  const runtime = [
    ...runtimeGoPins.map((pin) => readBuilt(pin, packages)),
    ...runtimePins.map((pin) => extract(pin, packages, target)),
  ]
  const proxy = proxyPins.map((pin) => extract(pin, packages, target))
  const { firstGlibc } = debianNames[target]
  const proxyTar = writeTar(proxy.flatMap(({ files }) => files))
  const forOlderGlibc = (file: PackedFile & { content: Buffer }) => ({
    ...file,
    content: withOlderGlibc(file.content, firstGlibc),
  })
  return [
    ...runtime.flatMap(({ files }) => files).map(forOlderGlibc),
    {
      path: filesystemArchive,
      mode: 0o644,
      content: packUnchanged([...filesystemPins, ...filesystemSharedPins], packages, target),
    },
    { path: birdArchive, mode: 0o644, content: packUnchanged([...birdPins, ...birdSharedPins], packages, target) },
    ...[...filesystemPins, ...birdPins, ...fileServerPins].map((pin) => extract(pin, packages, target).licence),
    { path: proxyArchive, mode: 0o644, content: Bun.zstdCompressSync(proxyTar, { level: nestedLevel(packages) }) },
    ...resticFiles(packages),
    ...[...runtime, ...proxy].map(({ licence }) => licence),
  ]
}

/** The payload's packages for a target. It downloads and compiles what the cache does not have. */
export function fetchPackages(target: Target): PayloadSource[] {
  return [...fetchLocked(payloadPackages(target)), ...goPins.map((pin) => buildGoProgram(pin, target))]
}

export interface PackedPayload {
  tar: Uint8Array
  /** SHA-256 of the manifest, and so of all content. */
  checksum: string
  manifest: PayloadManifest
}

/** Equal packages give an equal checksum: order, times and owners are fixed. */
export function packPayload(target: Target, packages: PayloadSource[]): PackedPayload {
  const files = payloadFiles(packages, target)
  files.sort((a, b) => (a.path < b.path ? -1 : 1))
  const manifest: PayloadManifest = {
    format: 1,
    target,
    packages: packages.map(({ name, version, suite, module, architecture, sha256 }) => {
      return { name, version, suite, module, architecture, sha256 }
    }),
    files: files.map(({ path, mode, content }) => ({ path, sizeBytes: content.length, mode, sha256: sha256(content) })),
  }
  manifest.packages.sort((a, b) => (a.name < b.name ? -1 : 1))
  const manifestBytes = Buffer.from(`${JSON.stringify(manifest, undefined, 2)}\n`)
  const tar = writeTar([{ path: manifestPath, mode: 0o644, content: manifestBytes }, ...files])
  return { tar, checksum: sha256(manifestBytes), manifest }
}

/** What `dist/payload-TARGET.json` holds: what a program must know before it opens the archive. */
export interface PayloadFacts {
  checksum: string
  unpackedBytes: number
  archiveSha256: string
}

/** Level 19 would save a tenth of the size, but take over a minute. Above 19, unpacking needs up to 128 MiB. */
const distributionLevel = 12
/** The demo's build is not distributed, so time matters more than size. */
const demoLevel = 1

export function archivePath(target: Target, dist: string): string {
  return join(dist, `payload-${target}.tar.zst`)
}

/** Writes the two files into `dist`; compressing is skipped when they already hold this payload. */
export function distributePayload(target: Target, packages: PayloadSource[], dist: string): PayloadFacts {
  const archiveFile = archivePath(target, dist)
  const factsFile = join(dist, `payload-${target}.json`)
  const { tar, checksum } = packPayload(target, packages)
  const existing = readFacts(factsFile, archiveFile)
  if (existing?.checksum === checksum) return existing
  const archive = Bun.zstdCompressSync(tar, { level: isDemo(packages) ? demoLevel : distributionLevel })
  const facts = { checksum, unpackedBytes: tar.length, archiveSha256: sha256(archive) }
  replaceFile(archiveFile, archive)
  replaceFile(factsFile, JSON.stringify(facts))
  return facts
}

function readFacts(factsFile: string, archiveFile: string): PayloadFacts | undefined {
  try {
    const facts = JSON.parse(readFileSync(factsFile, 'utf8')) as PayloadFacts
    return sha256(readFileSync(archiveFile)) === facts.archiveSha256 ? facts : undefined
  } catch {
    return undefined
  }
}
