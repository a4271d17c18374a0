/** A Debian mirror. It trusts no address: indexes are checked by Debian's signature, and packages by their SHA-256. */

import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { decompress } from '@napi-rs/lzma/xz'
import type { Key } from 'openpgp'
import { replaceFile, sha256 } from '../inputs/cache.ts'
import { type Download, withoutLogin } from './download.ts'
import { type DebianPackage, isSecurityUpdate, type PackageName, versionsIn } from './package.ts'
import { type ReleaseFile, verifyReleaseFile } from './release-file.ts'

export interface MirrorOptions {
  /** Addresses to try, in order. */
  candidates: readonly string[]
  keys: Key[]
  download: Download
  /** Where package indexes are kept. */
  indexCache: string
  warn(text: string): void
}

interface Suite {
  /** Ends with a slash. */
  address: string
  name: string
  release: ReleaseFile
  /** The candidates after `address`. They are searched only when this mirror lacks a file. */
  laterAddresses: readonly string[]
  next?: Promise<Suite | string>
}

const advice =
  'Set SKEIN_DEBIAN_MIRROR to the address of one (see https://www.debian.org/mirror/list), or set ' +
  'SKEIN_PAYLOAD=none to build without the container runtime.'

const hasSecuritySuite = (name: string): boolean => name !== 'sid' && !name.endsWith('-backports')

function once<T>(results: Map<string, T>, key: string, compute: () => T): T {
  if (!results.has(key)) results.set(key, compute())
  return results.get(key)!
}

/** Empty if the file is missing or damaged. */
function readCachedIndex(file: string): string {
  try {
    return Bun.zstdDecompressSync(readFileSync(file)).toString('latin1')
  } catch {
    return ''
  }
}

export class Mirror {
  readonly #options: MirrorOptions
  readonly #suites = new Map<string, Promise<Suite>>()
  readonly #securitySuites = new Map<string, Promise<Suite | undefined>>()
  readonly #indexes = new Map<string, Promise<string>>()

  constructor(options: MirrorOptions) {
    this.#options = options
  }

  /** The first candidate that has this suite, signed by Debian. Throws with the reason for each candidate. */
  async address(suite: string): Promise<string> {
    return (await this.#suite(suite)).address
  }

  /** The versions that the suite and its security updates have now, the newest first. */
  async versions(wanted: PackageName): Promise<DebianPackage[]> {
    const suites = [await this.#suite(wanted.suite), await this.#securitySuite(wanted.suite)]
    const indexes = suites.flatMap((suite) => (suite ? this.#index(suite, wanted.architecture) : []))
    return versionsIn(await Promise.all(indexes), wanted)
  }

  /** A build can do without the security updates, but a comparison with the lock file would miss them. */
  async requireSecurityUpdates(name: string): Promise<void> {
    if (!hasSecuritySuite(name) || (await this.#securitySuite(name))) return
    throw new Error(`found no security updates of ${name}; add their address to SKEIN_DEBIAN_MIRROR`)
  }

  /** The package's file, or undefined if the mirror does not have it. */
  async read(wanted: DebianPackage): Promise<Buffer | undefined> {
    const suite = await (isSecurityUpdate(wanted) ? this.#securitySuite(wanted.suite) : this.#suite(wanted.suite))
    return suite && this.#readChecked(suite, [wanted.path], wanted.sha256)
  }

  /** Reads the first of `paths` that exists. A mirror may be partial, so the suite's later mirrors are tried too. */
  async #readChecked(suite: Suite, paths: readonly string[], expected: string): Promise<Buffer | undefined> {
    for (const url of paths.map((path) => suite.address + path)) {
      const content = await this.#options.download(url)
      if (content === undefined) continue
      if (sha256(content) === expected) return content
      throw new Error(
        `${withoutLogin(url)} has a wrong checksum; try again later, or set SKEIN_DEBIAN_MIRROR to another mirror`,
      )
    }
    suite.next ??= this.#find(suite.name, suite.laterAddresses)
    const next = await suite.next
    return typeof next === 'string' ? undefined : this.#readChecked(next, paths, expected)
  }

  #suite(name: string): Promise<Suite> {
    return once(this.#suites, name, async () => {
      const { candidates } = this.#options
      const found = await this.#find(name, candidates)
      if (typeof found !== 'string') return found
      throw new Error(`found no Debian mirror with ${name}: ${found || 'this machine has no apt sources'}. ${advice}`)
    })
  }

  /** Security updates are in a repository of their own: another candidate, or the one beside the mirror. */
  #securitySuite(name: string): Promise<Suite | undefined> {
    return once(this.#securitySuites, name, async () => {
      if (!hasSecuritySuite(name)) return undefined
      const { address } = await this.#suite(name)
      const named = this.#options.candidates.filter((candidate) => candidate.includes('security'))
      const beside = address.replace(/(\/debian)?\/$/, '/debian-security/')
      const found = await this.#find(`${name}-security`, [...named, beside, address])
      if (typeof found !== 'string') return found
      this.#options.warn(`continuing without the security updates of ${name}: ${found}`)
      return undefined
    })
  }

  /** The suite, or the reasons why no address has it. */
  async #find(name: string, addresses: readonly string[]): Promise<Suite | string> {
    const { download, keys, warn } = this.#options
    const reasons: string[] = []
    const distinct = [...new Set(addresses.map((each) => each.replace(/\/*$/, '/')))]
    for (const [index, address] of distinct.entries()) {
      try {
        const text = await download(`${address}dists/${name}/InRelease`, { attempts: 2 })
        if (text === undefined) throw new Error(`it has no suite ${name}`)
        const release = await verifyReleaseFile(text.toString(), name, keys)
        // Only tests and the demo use sid, and any version of it suits them.
        if (release.isExpired && name !== 'sid') {
          warn(`${name} at ${withoutLogin(address)} has expired, so newer fixes may be missing`)
        }
        return { address, name, release, laterAddresses: distinct.slice(index + 1) }
      } catch (error) {
        reasons.push(`${withoutLogin(address)} (${(error as Error).message})`)
      }
    }
    return reasons.join(', ')
  }

  #index(suite: Suite, architecture: string): Promise<string> {
    const { address, name, release } = suite
    const prefix = `${name}_${architecture}_`
    return once(this.#indexes, prefix, async () => {
      const folder = `main/binary-${architecture}`
      const expected = release.indexes.get(`${folder}/Packages.xz`)
      if (expected === undefined) throw new Error(`Debian ${name} has no packages for ${architecture}`)
      const { indexCache } = this.#options
      const cached = join(indexCache, `${prefix}${expected}.zst`)
      const kept = readCachedIndex(cached)
      if (kept) return kept
      // The name by hash still works while the mirror is being updated, but not every mirror has it.
      const paths = [`by-hash/SHA256/${expected}`, 'Packages.xz'].map((file) => `dists/${name}/${folder}/${file}`)
      const packed = await this.#readChecked(suite, paths, expected)
      if (!packed) throw new Error(`${withoutLogin(address)} does not mirror ${name} for ${architecture}. ${advice}`)
      const index = await decompress(packed)
      mkdirSync(indexCache, { recursive: true })
      for (const file of readdirSync(indexCache)) {
        if (file.startsWith(prefix) && !file.includes(expected)) rmSync(join(indexCache, file), { force: true })
      }
      replaceFile(cached, Bun.zstdCompressSync(index, { level: 1 }))
      return index.toString('latin1')
    })
  }
}
