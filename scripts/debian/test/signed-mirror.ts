/** A small Debian repository on loopback, with real signatures and package files. */

import { compressSync } from '@napi-rs/lzma/xz'
import { createCleartextMessage, generateKey, type PrivateKey, sign } from 'openpgp'
import { sha256 } from '../../inputs/cache.ts'
import type { DebianPackage } from '../package.ts'

export async function signingKey(): Promise<PrivateKey> {
  return (await generateKey({ userIDs: [{ name: 'archive' }], format: 'object' })).privateKey
}

export class SignedMirror {
  readonly files = new Map<string, Uint8Array | string>()
  readonly requests: { url: string; authorization: string | null }[] = []
  readonly #server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    fetch: (request) => {
      this.requests.push({ url: request.url, authorization: request.headers.get('authorization') })
      const content = this.files.get(new URL(request.url).pathname.slice(1))
      return new Response(content, { status: content === undefined ? 404 : 200 })
    },
  })

  url(path: string): string {
    return `${this.#server.url}${path}`
  }

  /** Replaces a suite of the repository at `root`. Each package is `NAME VERSION [SOURCE]`. */
  async publish(root: string, suite: string, key: PrivateKey, lines: string[], fields = ''): Promise<DebianPackage[]> {
    const pool = suite.endsWith('-security') ? 'pool/updates' : 'pool'
    for (const path of this.files.keys()) if (path.startsWith(`${root}/${pool}/`)) this.files.delete(path)
    const packages = lines.map((line) => {
      const [name = '', version = '', source = name] = line.split(' ')
      const path = `${pool}/main/${source[0]}/${source}/${name}_${version}_amd64.deb`
      this.files.set(`${root}/${path}`, line)
      return { name, version, path, suite: suite.replace('-security', ''), architecture: 'amd64', sha256: sha256(line) }
    })
    const stanzas = packages.map(
      (each) => `Package: ${each.name}\nVersion: ${each.version}\nFilename: ${each.path}\nSHA256: ${each.sha256}\n`,
    )
    const index = compressSync(Buffer.from(stanzas.join('\n')))
    const text = `Codename: ${suite}\n${fields}SHA256:\n ${sha256(index)} ${index.length} main/binary-amd64/Packages.xz\n`
    this.files.set(`${root}/dists/${suite}/main/binary-amd64/Packages.xz`, index)
    const message = await createCleartextMessage({ text })
    this.files.set(`${root}/dists/${suite}/InRelease`, await sign({ message, signingKeys: key }))
    return packages
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server.stop(true)
  }
}
